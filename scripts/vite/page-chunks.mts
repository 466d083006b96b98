/*
 * How the build divides the pages' code into files. By default, the bundler makes a chunk for each
 * combination of lazy imports that shares a module, and the start page would need about 180
 * requests.
 */

import path from 'node:path'
import type { Rolldown } from 'vite'

const START_PAGE = 'index.html'
/**
 * The exchange of vectors runs in training threads. The page imports it only through the index files
 * of its layers, and needs it only for a dry run, which it loads on demand. The exceptions are
 * gather.ts, which also tells the page who sends to whom, and round.ts, which that file imports.
 */
const EXCHANGE_MODULES =
  /\/src\/(p2p\/(exchange|memory)|cluster\/reference)\/(?!(gather|round)\.ts)/
/** So do the compiler of models, the trainer's steps and the codec of vectors. */
const TRAINING_MODULES = [
  /\/src\/engine\/(plan\/|backends\/(index|plans|parts)\.ts)/,
  /\/src\/engine\/(algorithms\/watch|trainer\/(communicator|dp-sgd|gradient|vector-rounds))\.ts/,
  /\/src\/p2p\/wire\/(codec|frame|low-rank|positions|rice|varint)\.ts/,
]
/** Only charts with axes need these, and they are loaded after the first paint. */
const SCALE_MODULES =
  /\/(src\/library\/charts\/(scale|forest-plot)\.ts|node_modules\/(d3-|internmap))/

/** Returns the names of the pages that import this module, directly or through others. */
function findImportingPages(
  moduleId: string,
  graph: Rolldown.ChunkingContext,
  { alsoLazily = false } = {},
): string[] {
  const ancestors = new Set([moduleId])
  for (const ancestor of ancestors) {
    const { importers = [], dynamicImporters = [] } = graph.getModuleInfo(ancestor) ?? {}
    for (const importer of importers) ancestors.add(importer)
    if (alsoLazily) for (const importer of dynamicImporters) ancestors.add(importer)
  }
  return [...ancestors].filter((id) => id.endsWith('.html')).map((id) => path.basename(id))
}

/**
 * Chooses a chunk for a module of the start page. All others get null, which leaves them to the
 * bundler.
 */
function chooseChunk(moduleId: string, graph: Rolldown.ChunkingContext): string | null {
  // These start the lab as soon as they are loaded, so no other page may get them with a shared
  // chunk.
  if (moduleId.endsWith('.html') || moduleId.endsWith('/main.tsx')) return null
  const lazyModules = [EXCHANGE_MODULES, ...TRAINING_MODULES, SCALE_MODULES]
  if (lazyModules.some((pattern) => pattern.test(moduleId))) return null
  if (!findImportingPages(moduleId, graph).includes(START_PAGE)) return null
  const pages = findImportingPages(moduleId, graph, { alsoLazily: true })
  return pages.length === 1 ? 'lab' : 'common'
}

export const pageChunks: Rolldown.CodeSplittingOptions = {
  // Whatever a module of these chunks imports is in one of them too, so they form no cycle with
  // other chunks.
  includeDependenciesRecursively: false,
  groups: [{ name: chooseChunk, tags: ['$initial'] }],
}
