/**
 * Runs in a tab's training thread. From then on, dispatches and copies are recorded but empty,
 * results are zeros, and they arrive when one GPU would have them that works off the submissions of
 * all tabs in their order. Playwright sends this function as text, so it uses nothing from outside.
 */
export function pretendGpu({ stepMs, vectorMs }) {
  const { setBindGroup, dispatchWorkgroups } = GPUComputePassEncoder.prototype
  const { copyBufferToBuffer, clearBuffer } = GPUCommandEncoder.prototype
  const { submit } = GPUQueue.prototype
  const { mapAsync } = GPUBuffer.prototype
  const others = new BroadcastChannel('pretended GPU')
  const jobs = []
  let [recordedMs, allMs, steps, firstOfStep, lastJob] = [0, 0, 0, null, null]
  others.onmessage = ({ data }) => jobs.push(data)
  GPUComputePassEncoder.prototype.setBindGroup = function (...given) {
    // Only the kernels for vectors have offsets.
    const [, group, offsets] = given
    if (offsets) recordedMs += vectorMs
    else firstOfStep ??= group
    if (group === firstOfStep) [recordedMs, steps] = [recordedMs + stepMs, steps + 1]
    setBindGroup.apply(this, given)
  }
  GPUComputePassEncoder.prototype.dispatchWorkgroups = function () {
    dispatchWorkgroups.call(this, 0)
  }
  GPUCommandEncoder.prototype.copyBufferToBuffer = function (from, start, to, at) {
    copyBufferToBuffer.call(this, from, start, to, at, 4)
  }
  GPUCommandEncoder.prototype.clearBuffer = function (buffer) {
    clearBuffer.call(this, buffer, 0, 4)
  }
  GPUQueue.prototype.submit = function (buffers) {
    lastJob = { atMs: performance.timeOrigin + performance.now(), ms: recordedMs }
    jobs.push(lastJob)
    others.postMessage(lastJob)
    allMs += recordedMs
    recordedMs = 0
    self.gpuMsPerStep = allMs / steps
    submit.call(this, buffers)
  }
  GPUBuffer.prototype.mapAsync = async function (...given) {
    const own = lastJob
    await mapAsync.apply(this, given)
    // Earlier jobs of other tabs may become known during the wait.
    while (own) {
      const queue = jobs.filter(({ atMs }) => atMs <= own.atMs).sort((a, b) => a.atMs - b.atMs)
      const leftMs =
        queue.reduce((endMs, { atMs, ms }) => Math.max(endMs, atMs) + ms, 0) -
        (performance.timeOrigin + performance.now())
      if (leftMs <= 0) return
      await new Promise((resolve) => setTimeout(resolve, Math.ceil(leftMs)))
    }
  }
  GPUBuffer.prototype.getMappedRange = (_start, bytes) => new ArrayBuffer(bytes)
}
