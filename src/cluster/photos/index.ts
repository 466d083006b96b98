export { fetchPhotoNetwork, NOT_YET } from './fetch-network.ts'
export { type LoadPhotoNetwork, lookHere, lookingLine, type OpenLooks, picturesToLookAt, type RowsOf, withRows } from './photo-rows.ts'
