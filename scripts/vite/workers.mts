import type { Plugin, Rolldown } from 'vite'

/**
 * WebKit evaluates a worker's entry again when a chunk imports from it: the second copy then takes
 * the messages, and knows of nothing that the first was told. So what workers share with their
 * chunks is a chunk of its own, and a build in which it is not fails.
 */
export const sharedInWorkers: Rolldown.CodeSplittingGroup = {
  name: 'shared',
  tags: ['$initial'],
  test: (id) => !/\/src\/app\/(thread|lab\/threads\/switchboard)\.ts/.test(id),
}

export function unsharedEntries(): Plugin {
  return {
    name: 'tabswarm-unshared-worker-entries',
    generateBundle(_options, bundle) {
      const chunks = Object.values(bundle).filter((output) => output.type === 'chunk')
      for (const { fileName, imports, dynamicImports } of chunks)
        for (const entry of chunks)
          if (entry.isEntry && [...imports, ...dynamicImports].includes(entry.fileName))
            this.error(
              `${fileName} imports from the worker's entry ${entry.fileName}, which WebKit would evaluate twice`,
            )
    },
  }
}

/** What only the training worker imports, or a page that is given an archive or a table. */
export const workerPackages = [
  'comlink',
  'debug',
  'dexie',
  '@noble/hashes/sha2.js',
  '@noble/hashes/utils.js',
  '@stdlib/math-base-special-cos',
  '@stdlib/math-base-special-erfc',
  '@stdlib/math-base-special-exp',
  '@stdlib/math-base-special-ln',
  '@stdlib/math-base-special-log1p',
  '@stdlib/math-base-special-sin',
  '@tensorflow/tfjs',
  '@tensorflow/tfjs-backend-wasm',
  '@tensorflow/tfjs-backend-webgpu',
  '@zip.js/zip.js/lib/zip-core-native.js',
  'ml-matrix',
  'nanotar',
  'pure-rand/distribution/uniformFloat64',
  'pure-rand/distribution/uniformInt',
  'pure-rand/generator/xoroshiro128plus',
  '@exodus/bytes/encoding-browser.js',
  'csv-parse/browser/esm/sync',
  'saxen',
  'strip-json-comments',
]
