// A test starts this program. Its thread keeps calling Dawn while the process ends.
import { once } from 'node:events'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { openDevice } from '../../engine/backends/gpu.ts'
import { configureNodeGpu } from '../../engine/index.ts'
import { endDawnThreads, endOnlyOnRequest, prepareToEnd } from './end-thread.ts'

if (isMainThread) {
  const thread = new Worker(new URL(import.meta.url))
  prepareToEnd(thread)
  while ((await once(thread, 'message'))[0] !== 'busy');
  await endDawnThreads()
  process.exit()
}

configureNodeGpu({ mayHaveGpu: true, install: async () => endOnlyOnRequest(), dawnOptions: [] })
const device = await openDevice()
const buffer = device.createBuffer({ size: 4, usage: GPUBufferUsage.MAP_READ })
parentPort?.postMessage('busy')
const submitAndRead = async () => {
  for (let i = 0; i < 1_000; i++) device.queue.submit([device.createCommandEncoder().finish()])
  await buffer.mapAsync(GPUMapMode.READ)
  buffer.unmap()
}
// Reading fails once the device is closed.
while (
  await submitAndRead().then(
    () => true,
    () => false,
  )
);
