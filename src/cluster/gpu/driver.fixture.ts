/*
 * Stands between the engine and the real WebGPU driver, to count what is asked of it and to inject
 * faults.
 */

import { onTestFinished } from 'vitest'
import { findGpu } from '../../engine/backends/gpu.ts'

export interface Faults {
  /** Whether the device with this number, from 0, is refused. */
  refuses?(device: number): boolean
  miscompile?(code: string, label: string): string
  /** The shader whose compilation never ends. */
  hangs?: string
  /** Whether no result ever arrives. */
  isSilent?: boolean
  /** Whether the adapter has only the limits of compatibility mode. */
  isCompatibility?: boolean
}

/** @param registerCleanup by default, cleans up at the end of the test */
export async function watchDriver(
  faults: Faults = {},
  registerCleanup: (cleanUp: () => void) => void = onTestFinished,
) {
  const observations = {
    devices: [] as GPUDevice[],
    shaders: 0,
    readBacks: 0,
    readBytes: 0,
    dispatches: 0,
    uploadedBytes: 0,
    hangs: false,
  }
  const gpu = (await findGpu()) as GPU
  const { requestAdapter } = gpu
  registerCleanup(() => {
    gpu.requestAdapter = requestAdapter
    for (const device of observations.devices) device.destroy()
  })
  gpu.requestAdapter = async (options) => {
    if (faults.isCompatibility && options?.featureLevel !== 'compatibility') return null
    const adapter = (await requestAdapter.call(gpu, options)) as GPUAdapter
    const requestDevice = adapter.requestDevice.bind(adapter)
    adapter.requestDevice = async (descriptor) => {
      if (faults.refuses?.(observations.devices.length))
        throw new DOMException('the device could not be created', 'OperationError')
      return instrumentDevice(await requestDevice(faults.isCompatibility ? {} : descriptor))
    }
    return adapter
  }
  return observations

  function instrumentDevice(device: GPUDevice): GPUDevice {
    const { createShaderModule, createComputePipelineAsync, createBuffer } = device
    observations.devices.push(device)
    device.createShaderModule = ({ code, label = '' }) =>
      createShaderModule.call(device, { label, code: faults.miscompile?.(code, label) ?? code })
    device.createComputePipelineAsync = (descriptor) => {
      observations.shaders++
      if (descriptor.label !== faults.hangs)
        return createComputePipelineAsync.call(device, descriptor)
      observations.hangs = true
      return new Promise(() => {})
    }
    const { queue, createCommandEncoder } = device
    const writeBuffer = queue.writeBuffer.bind(queue)
    queue.writeBuffer = (buffer, offset, data, start = 0, size = undefined) => {
      observations.uploadedBytes += size ?? data.byteLength
      return writeBuffer(buffer, offset, data, start, size)
    }
    device.createCommandEncoder = () => {
      const encoder = createCommandEncoder.call(device)
      const beginComputePass = encoder.beginComputePass.bind(encoder)
      encoder.beginComputePass = (descriptor) => {
        const pass = beginComputePass(descriptor)
        const dispatchWorkgroups = pass.dispatchWorkgroups.bind(pass)
        pass.dispatchWorkgroups = (...grid) => {
          observations.dispatches++
          return dispatchWorkgroups(...grid)
        }
        return pass
      }
      return encoder
    }
    device.createBuffer = (descriptor) => {
      const buffer = createBuffer.call(device, descriptor)
      const mapAsync = buffer.mapAsync.bind(buffer)
      buffer.mapAsync = (mode, offset = 0, size = buffer.size) => {
        observations.readBacks++
        observations.readBytes += size
        observations.hangs ||= faults.isSilent ?? false
        return faults.isSilent ? new Promise(() => {}) : mapAsync(mode, offset, size)
      }
      return buffer
    }
    return device
  }
}
