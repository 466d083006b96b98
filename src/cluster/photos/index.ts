export { fetchPhotoNetwork, NOT_YET } from './fetch-network.ts'
export {
  type LoadPhotoNetwork,
  lookHere,
  lookingLine,
  type OpenLooks,
  picturesToLookAt,
  type RowsOf,
  withProgress,
  withRows,
} from './photo-rows.ts'
