export { EMBEDDED_TOGETHER, type Embed, openBackbone } from './embed.ts'
export { backbone } from './network.ts'
export { packBackbone } from './packing.ts'
