import { expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { openDevice } from '../gpu.ts'
import { generateRounding } from './float16-storage.ts'

/** Runs the rounding on the GPU, which needs no support for float16. */
async function roundOnGpu(values, type, width) {
  const device = await openDevice()
  const code = `${generateRounding('x', type)}
@group(0) @binding(0) var<storage, read_write> x: array<${type}>;
@compute @workgroup_size(1) fn main(@builtin(global_invocation_id) id: vec3u) { x[id.x] = round_x(x[id.x]); }`
  const compute = { module: device.createShaderModule({ code }) }
  const pipeline = await device.createComputePipelineAsync({ layout: 'auto', compute })
  const { STORAGE, COPY_SRC, COPY_DST, MAP_READ } = GPUBufferUsage
  const size = values.byteLength
  const buffer = device.createBuffer({ size, usage: STORAGE | COPY_SRC | COPY_DST })
  const result = device.createBuffer({ size, usage: MAP_READ | COPY_DST })
  device.queue.writeBuffer(buffer, 0, values)
  const encoder = device.createCommandEncoder()
  const pass = encoder.beginComputePass()
  const entries = [{ binding: 0, resource: { buffer } }]
  pass.setPipeline(pipeline)
  pass.setBindGroup(0, device.createBindGroup({ layout: pipeline.getBindGroupLayout(0), entries }))
  pass.dispatchWorkgroups(values.length / width)
  pass.end()
  encoder.copyBufferToBuffer(buffer, 0, result, 0, size)
  device.queue.submit([encoder.finish()])
  await result.mapAsync(GPUMapMode.READ)
  const rounded = new Float32Array(result.getMappedRange().slice(0))
  device.destroy()
  return rounded
}

/** Converts normal numbers to float16 as Direct3D does, toward zero. */
const truncate = (values) =>
  new Float32Array(new Uint32Array(values.buffer).map((bits) => bits & 0xffffe000).buffer)

it.each([
  ['f32', 1],
  ['vec2f', 2],
  ['vec4f', 4],
])('a store that truncates gets the nearest float16 of a %s', async (type, width) => {
  const random = randomStream(1, 'float16')
  const values = Float32Array.from(
    { length: 1_000 },
    (_, i) => (i % 2 ? -1 : 1) * (1 + random.uniform()) * 2 ** ((i % 29) - 14),
  )
  // Two ties, zero, infinity, and the NaN whose carry would reach the sign.
  values.set([1 + 2 ** -11, 1 + 3 * 2 ** -11, 0, Number.NEGATIVE_INFINITY])
  new Uint32Array(values.buffer)[4] = 0x7fffffff
  const nearest = [...values].map(Math.f16round)
  expect([...truncate(values)]).not.toEqual(nearest)
  expect([...truncate(await roundOnGpu(values, type, width))]).toEqual(nearest)
})
