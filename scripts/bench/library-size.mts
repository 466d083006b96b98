// What a page downloads to train a network on the CPU and on WebGPU: with the lab's library, with
// TensorFlow.js and with jax-js. All are minified by the same bundler, and counted with gzip.
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'
import { libraryFiles } from '../vite/bundle-library.mts'

/** Bundles what a program keeps of these imports. */
async function bundleOf(contents: string): Promise<Uint8Array> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: '.' },
    bundle: true,
    minify: true,
    write: false,
    format: 'esm',
    logLevel: 'error',
  })
  return outputFiles[0].contents
}

const own = await libraryFiles()
const downloads = {
  'tabswarm, to simulate': [own['tabswarm.js'], own['worker.js']],
  'tabswarm, in a room': [own['tabswarm.js'], own['worker.js'], own['peerjs.js']],
  'TensorFlow.js': [
    await bundleOf(`export { sequential, layers, train, tensor, setBackend } from '@tensorflow/tfjs'
      import '@tensorflow/tfjs-backend-wasm'
      import '@tensorflow/tfjs-backend-webgpu'`),
    readFileSync('node_modules/@tensorflow/tfjs-backend-wasm/dist/tfjs-backend-wasm-simd.wasm'),
  ],
  'jax-js': [
    await bundleOf("export { init, jit, lax, nn, numpy, tree, valueAndGrad } from '@jax-js/jax'"),
  ],
}

for (const [name, files] of Object.entries(downloads))
  console.log(
    `${name}: ${Math.round(files.reduce((bytes, file) => bytes + gzipSync(file).length, 0) / 1000)} kB`,
  )
