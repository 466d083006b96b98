export { type Look, openPhotoNetwork } from './look.ts'
export { photoNetwork } from './network.ts'
export { packPhotoNetwork } from './packing.ts'
