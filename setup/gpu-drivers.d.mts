/**
 * Environment variables that make a process use this driver for WebGPU. Throws an Error of the kind
 * `set-up` if it is missing.
 */
export declare function driverEnvironment(
  name: 'lavapipe' | 'swiftshader' | 'amd',
): Record<string, string>

/**
 * How to start a Node whose WebGPU only compiles, with Mesa's compiler for this vendor; null if
 * that compiler is not unpacked.
 */
export declare function nodeCompilingFor(
  vendor: 'amd' | 'apple' | 'adreno' | 'nvidia',
): { command: string[]; env: Record<string, string> } | null
