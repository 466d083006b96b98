// Bundles the library for the pages of others. The build puts it into `library`, beside the lab's
// own pages.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'

const STARTING_MODEL = 'cifar10-cnn.safetensors'

const throwing = (why: string) => `throw new Error(${JSON.stringify(why)})`

/** Modules in whose place the library has something smaller. */
const replaced: [RegExp, string][] = [
  [
    /\/tfjs\/backend\.ts$/,
    throwing(
      'backend: the library has no TensorFlow.js in browsers; allowed: auto, wgsl, wgsl-f16, simd, fma, int16',
    ),
  ],
  [
    /^(saxen|csv-parse\/|@zip\.js\/)|\/tables\/examples\/|\/read\/(csv|workbook)\.ts$/,
    throwing('the library reads no files'),
  ],
  [
    /\/kernels-file\.ts$/,
    `export function readKernels() { ${throwing('this build of the library is for browsers')} }`,
  ],
  // Few runs need it. The name of a worker ends with the address of the lab's data sets.
  [
    /\/cifar10-model-url\.ts$/,
    `export const modelUrl = new URL('../library/${STARTING_MODEL}', self.name.split(' ').at(-1)).href`,
  ],
]

/** The page only uses models, on the CPU. */
const replacedInPage: typeof replaced = [
  [/\/wgsl\/(backend|profile|estimate)\.ts$/, throwing('only the training worker uses the GPU')],
  [/-fused\.wasm\?url/, "export default ''"],
]

/** Loaded when they are first needed. */
const later: [RegExp, string][] = [
  [/\/worker\.ts\?text$/, './worker.js'],
  [/^peerjs$/, './peerjs.js'],
]

const partsWith = (replacements: typeof replaced, outside: typeof later = []): Plugin => ({
  name: 'parts-of-the-library',
  setup({ onResolve, onLoad }) {
    for (const [filter, file] of outside)
      onResolve({ filter }, () => ({ path: file, external: true }))
    onResolve({ filter: /./ }, ({ path: file, resolveDir }) => {
      const whole = file.startsWith('.')
        ? path.resolve(resolveDir, file).replaceAll(path.sep, '/')
        : file
      const i = replacements.findIndex(([filter]) => filter.test(whole))
      return i < 0 ? undefined : { path: String(i), namespace: 'replaced' }
    })
    onLoad({ filter: /./, namespace: 'replaced' }, ({ path: i }) => ({
      contents: replacements[Number(i)][1],
    }))
    onResolve({ filter: /\?url/ }, ({ path: file, resolveDir }) => ({
      path: path.resolve(resolveDir, file.split('?')[0]),
      namespace: 'data',
    }))
    // Only in this form can esbuild leave out the unused parts of zod, which would be half of the
    // library.
    onLoad({ filter: /\.ts$/, namespace: 'file' }, async ({ path: file }) => ({
      contents: (await readFile(file, 'utf8')).replace(
        "import { z } from 'zod'",
        "import * as z from 'zod'",
      ),
      loader: 'ts',
    }))
    onLoad({ filter: /./, namespace: 'data' }, async ({ path: file }) => ({
      contents: await readFile(file),
      loader: 'dataurl',
    }))
  },
})

async function bundled(entry: string, options: BuildOptions): Promise<string> {
  const usual = {
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2022',
    legalComments: 'none',
    logLevel: 'error',
  } as const
  const { outputFiles } = await build({ entryPoints: [entry], ...usual, ...options, write: false })
  return `/*! Tabswarm, MIT license. Those of the packages inside: ../licenses.md */\n${outputFiles[0].text}`
}

/** Returns the files by name. */
export async function libraryFiles(): Promise<Record<string, string | Uint8Array>> {
  const [page, worker, peerjs] = await Promise.all([
    bundled('src/app/library/tabswarm.ts', {
      plugins: [partsWith([...replacedInPage, ...replaced], later)],
    }),
    bundled('src/app/library/worker.ts', { format: 'iife', plugins: [partsWith(replaced)] }),
    bundled('peerjs', {}),
  ])
  return {
    'tabswarm.js': page,
    'worker.js': `export default ${JSON.stringify(worker)}\n`,
    'peerjs.js': peerjs,
    [STARTING_MODEL]: await readFile(`src/cluster/model-files/${STARTING_MODEL}`),
  }
}
