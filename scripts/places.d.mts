/** The user's data of the lab. */
export declare const userData: string
/** The place for a folder that the lab writes, by its name in the project: there if this user may write it, otherwise in a folder of the user's own. */
export declare function placeFor(name: string): string

export const FORMER_ASSETS: string
