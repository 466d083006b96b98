/** Prepares everything that is true in `wanted`. Resolves with the path of Chromium if it is among that. Throws an Error of the kind `set-up`. */
export declare function setUp(wanted: {
  packages?: boolean
  chromium?: boolean
  build?: boolean
  /** whether the build gets a copy of the manual */
  manual?: boolean
  stream?: NodeJS.WriteStream
}): Promise<{ chromium: string | null }>
/** Builds the manual, unless it is ready, and resolves with its folder. */
export declare function buildManual(): Promise<string>
/** Whether this user may write this file or folder, or create it. */
export declare function canWrite(place: string): boolean
/** An error that the user can fix. */
export declare class SetupError extends Error {}
/** Runs `main`. For errors that the user can fix, prints only the message. */
export declare function runScript(main: () => Promise<void>): Promise<void>

export function replaceBuild(built: string, fresh: string, former: string): void
