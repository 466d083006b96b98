import * as tf from '@tensorflow/tfjs'
import type { BackendWasm } from '@tensorflow/tfjs-backend-wasm'

let isRegistered = false

/**
 * Makes slices of a vector fast, by copying only the slice. tfjs-wasm copies the whole vector
 * first, and a model slices one for each of its parameters.
 */
export function registerVectorSlice(): void {
  if (isRegistered) return
  isRegistered = true
  const originalKernel = tf.getKernel('Slice', 'wasm')
  tf.unregisterKernel('Slice', 'wasm')
  tf.registerKernel({
    ...originalKernel,
    kernelFunc(kernelArguments) {
      const x = kernelArguments.inputs.x as tf.TensorInfo
      const backend = kernelArguments.backend as BackendWasm
      const { begin, size } = kernelArguments.attrs as unknown as {
        begin: number | number[]
        size: number | number[]
      }
      if (x.shape.length !== 1 || x.dtype === 'string')
        return originalKernel.kernelFunc(kernelArguments)
      const [[start], [count]] = tf.slice_util.parseSliceParams(x as tf.Tensor, begin, size)
      if (count === 0) return originalKernel.kernelFunc(kernelArguments)
      const piece = backend.makeOutput([count], x.dtype)
      backend
        .typedArrayFromHeap(piece)
        .set(backend.readSync(x.dataId, start, start + count) as Float32Array)
      return piece
    },
  })
}
