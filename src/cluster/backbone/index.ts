export {
  embeddingLine,
  embedHere,
  imagesToEmbed,
  type LoadBackbone,
  type OpenEmbedders,
  type RowsOf,
  withProgress,
  withRows,
} from './embeddings.ts'
export { fetchBackbone, NOT_YET } from './fetch-backbone.ts'
