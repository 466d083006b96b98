export { loadBackbone, looksFor, rowsOfFiles } from './looking.ts'
export { readPictures } from './read-pictures.ts'
export { type RunOfFolder, refuseOwners, runOfFolder, withoutFolder } from './run-of-folder.ts'
