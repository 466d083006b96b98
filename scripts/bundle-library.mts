// Bundles the library for the pages of others. The build puts it into `library`, beside the lab's own pages.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { build, type Plugin } from 'esbuild'

/** Modules that the library does without, and what is said when a run needs them. */
const leftOut: [RegExp, string][] = [
  [/\/tfjs\/backend\.ts$/, 'backend: the library has no TensorFlow.js in browsers; allowed: auto, wgsl, wgsl-f16, simd, fma'],
  [/^(chardet|saxen|csv-parse\/|@zip\.js\/)/, 'the library reads no files'],
]

const common = { bundle: true, minify: true, write: false, target: 'es2022', legalComments: 'none', logLevel: 'error' } as const

const parts: Plugin = {
  name: 'parts-of-the-library',
  setup({ onResolve, onLoad }) {
    for (const [filter, why] of leftOut) onResolve({ filter }, () => ({ path: why, namespace: 'left-out' }))
    onLoad({ filter: /./, namespace: 'left-out' }, ({ path: why }) => ({ contents: `throw new Error(${JSON.stringify(why)})` }))
    onResolve({ filter: /\?(text|url)/ }, ({ path: asked, resolveDir }) => {
      const [file, how] = asked.split('?')
      return { path: path.resolve(resolveDir, file), namespace: how === 'text' ? 'script' : 'data' }
    })
    onLoad({ filter: /./, namespace: 'data' }, async ({ path: file }) => ({ contents: await readFile(file), loader: 'dataurl' }))
    onLoad({ filter: /./, namespace: 'script' }, async ({ path: file }) => {
      const { outputFiles } = await build({ ...common, entryPoints: [file], format: 'iife', plugins: [parts] })
      return { contents: outputFiles[0].text, loader: 'text' }
    })
    // A namespace takes all languages of zod's errors along, which are a third of the library.
    onResolve({ filter: /\/locales\/index\.js$/ }, ({ resolveDir }) => ({ path: path.resolve(resolveDir, '../locales/en.js') }))
  },
}

/** Returns the files by name. `tabswarm.js` imports the others when it needs them. */
export async function libraryFiles(): Promise<Map<string, Uint8Array>> {
  const { outputFiles } = await build({
    ...common,
    entryPoints: ['src/app/pages/library/tabswarm.ts'],
    outdir: 'library',
    format: 'esm',
    splitting: true,
    chunkNames: '[hash]',
    banner: { js: '/*! Tabswarm, MIT license. Those of the packages inside: ../licenses.md */' },
    plugins: [parts],
  })
  return new Map(outputFiles.map((file) => [path.basename(file.path), file.contents]))
}
