// @ts-check
// Compiles the kernels of the simd backend from AssemblyScript to WebAssembly.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import {
  filesIn,
  hashOf,
  inProject,
  readStamp,
  remove,
  renameWithRetries,
  stampFile,
} from './files.mjs'
import { canWrite, refusal } from './project.mjs'
import { runProgram, runStep } from './steps.mjs'
import { widen } from './widen-kernels.mjs'

const sourceFolder = inProject('src/engine/backends/simd/assembly')
export const kernelsFolder = inProject('src/engine/backends/simd/build')

const variants = [
  { name: 'kernels', features: 'simd' },
  { name: 'kernels-fused', features: 'simd,relaxed-simd' },
]
const wideFiles = variants.map(({ name }) => path.join(kernelsFolder, `${name}-wide.wasm`))

/**
 * The compiler is WebAssembly itself, and runs so briefly that V8 would spend more time on
 * optimizing it than it gains.
 */
const WITHOUT_TIER_UP = `data:text/javascript,import v8 from 'node:v8'; v8.setFlagsFromString('--no-wasm-tier-up --no-wasm-dynamic-tiering')`

/** @param {import('./steps.mjs').Log} log */
export async function compileKernels(log) {
  const tools = [
    'setup/kernels.mjs',
    'setup/widen-kernels.mjs',
    'node_modules/assemblyscript/package.json',
  ]
  const stamp = hashOf([...filesIn(sourceFolder), ...tools.map((file) => inProject(file))])
  if (readStamp(kernelsFolder) === stamp) return
  if (!canWrite(kernelsFolder)) throw refusal('The kernels must be compiled', kernelsFolder)
  mkdirSync(kernelsFolder, { recursive: true })
  await Promise.all(wideFiles.map(remove))
  const compileAll = () =>
    Promise.all(variants.map(({ name, features }) => compile(name, sourceFolder, features)))
  await runStep('compiling the kernels', log, compileAll)
  writeFileSync(stampFile(kernelsFolder), stamp)
}

export const hasWideKernels = () => wideFiles.every((file) => existsSync(file))

/**
 * The kernels for 256-bit SIMD only make training in Node faster, so pages and read-only checkouts
 * do without them.
 * @param {import('./steps.mjs').Log} log
 */
export async function compileWideKernels(log) {
  if (hasWideKernels() || !canWrite(kernelsFolder)) return
  const widened = mkdtempSync(path.join(tmpdir(), 'tabswarm-kernels-'))
  try {
    for (const file of filesIn(sourceFolder))
      writeFileSync(path.join(widened, path.basename(file)), widen(readFileSync(file, 'utf8')))
    const compileAll = () =>
      Promise.all(variants.map(({ name, features }) => compile(`${name}-wide`, widened, features)))
    await runStep('compiling the kernels for 256-bit SIMD', log, compileAll)
  } finally {
    await remove(widened)
  }
}

/**
 * Compiles to a temporary file and renames it, so that an interrupted build is never loaded.
 * @param {string} name
 * @param {string} sources
 * @param {string} features of WebAssembly
 */
async function compile(name, sources, features) {
  const temporary = path.join(kernelsFolder, `${name}-${process.pid}`)
  // Without --enable-source-maps, the compiler starts a second Node that has it.
  const compiler = [
    '--enable-source-maps',
    '--import',
    WITHOUT_TIER_UP,
    inProject('node_modules/assemblyscript/bin/asc.js'),
  ]
  const flags = [
    '-O3',
    '--noAssert',
    '--runtime',
    'minimal',
    '--disableWarning',
    '112',
    '--enable',
    features,
  ]
  // The compiler also writes the kernels' TypeScript declarations, beside a loader that is not
  // needed.
  const hasDeclarations = name === 'kernels'
  if (hasDeclarations) flags.push('--bindings', 'esm')
  const files = ['index.ts', '--baseDir', sources, '--outFile', `${temporary}.wasm`]
  await runProgram(
    process.execPath,
    [...compiler, ...files, ...flags],
    'The kernels could not be compiled.',
  )
  await renameWithRetries(`${temporary}.wasm`, path.join(kernelsFolder, `${name}.wasm`))
  if (hasDeclarations)
    await renameWithRetries(`${temporary}.d.ts`, path.join(kernelsFolder, 'kernels.d.ts'))
  await remove(`${temporary}.js`)
}
