export type { Earlier } from './class-order.ts'
export { loadBackbone, looksFor, rowsOfFiles } from './looking.ts'
export { readPictures } from './read-pictures.ts'
export { refuseOwners, runOfFolder, type UserFiles } from './run-of-folder.ts'
