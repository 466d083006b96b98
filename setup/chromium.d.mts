/** Flags for Chromium that trains, with the software adapter for WebGPU. */
export declare const chromiumFlags: string[]
/** Flags for Chromium that trains, with the GPU for WebGPU. */
export declare function gpuFlags(where?: {
  headed?: boolean
  platform?: NodeJS.Platform
  env?: NodeJS.ProcessEnv
}): string[]
/** Options for Dawn, the WebGPU of Chromium and of Node, that the user has asked for. */
export declare function listDawnOptions(env?: NodeJS.ProcessEnv): string[]
/** False if this machine certainly has no GPU. */
export declare function mayHaveGpu(): boolean
/**
 * Path of the executable, without installing anything; null if there is none. Throws an Error if
 * TABSWARM_CHROMIUM is wrong.
 */
export declare function findChromium(): string | null
/**
 * Path of the executable. Installs Chromium if there is none. Throws an Error that lists what was
 * tried.
 */
export declare function ensureChromium(say: (line: string) => void): string
/** Where browsers that the lab can drive are usually installed, the preferred ones first. */
export declare function listUsualPlaces(where?: {
  platform?: NodeJS.Platform
  env?: NodeJS.ProcessEnv
}): string[]
