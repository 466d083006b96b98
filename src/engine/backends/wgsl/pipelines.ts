import { logIgnored } from '../../base/debug-log.ts'
import { getErrorMessage, LabError } from '../../base/errors.ts'
import { Deadline } from '../deadline.ts'
import type { Kernel } from './kernel.ts'
import { generateShader } from './shader.ts'

/** A compiled shader with the layout of its bind group. */
export interface Pipeline {
  pipeline: GPUComputePipeline
  layout: GPUBindGroupLayout
}

/** A shader whose first binding is a uniform block, followed by storage buffers. */
export interface Shader {
  name: string
  code: string
  /** whether it writes each of the storage buffers */
  writes: boolean[]
  hasDynamicOffset?: boolean
}

/** A cache of compute pipelines, so that each shader is compiled once. */
export class Pipelines {
  private readonly byCode = new Map<string, Promise<Pipeline>>()
  private readonly finishedByCode = new Map<string, Pipeline>()
  private readonly layouts = new Map<string, GPUBindGroupLayout>()

  constructor(
    private readonly device: GPUDevice,
    private readonly deadline = new Deadline(),
  ) {}

  get(kernel: Kernel): Promise<Pipeline> {
    return this.getForShader({
      name: kernel.name,
      code: generateShader(kernel),
      writes: Object.values(kernel.buffers).map(({ writes }) => writes ?? false),
    })
  }

  /** @throws LabError `backend` with the compiler's messages, or if the compiler hangs */
  getForShader(shader: Shader): Promise<Pipeline> {
    const pipeline =
      this.byCode.get(shader.code) ??
      this.deadline.watch(`compiling the kernel "${shader.name}"`, this.compile(shader))
    this.byCode.set(shader.code, pipeline)
    return pipeline
  }

  /** Does not wait for the compiler. The GPU does, and a fault makes the device unusable. */
  getAtOnce(shader: Shader): Pipeline {
    let pipeline = this.finishedByCode.get(shader.code)
    if (!pipeline) {
      const { layout, description } = this.describe(shader)
      pipeline = { layout, pipeline: this.device.createComputePipeline(description) }
      this.finishedByCode.set(shader.code, pipeline)
    }
    return pipeline
  }

  private describe(shader: Shader) {
    const { name: label, code } = shader
    const layout = this.getLayout(shader)
    const module = this.device.createShaderModule({ code, label })
    const description = {
      label,
      layout: this.device.createPipelineLayout({ bindGroupLayouts: [layout] }),
      compute: { module, entryPoint: 'main' },
    }
    return { layout, module, description }
  }

  private async compile(shader: Shader): Promise<Pipeline> {
    const { device } = this
    // An uncaptured error would make the device count as broken, although other kernels may work.
    device.pushErrorScope('validation')
    const { layout, module, description } = this.describe(shader)
    device.popErrorScope().catch(logIgnored('backend', 'closing an error scope'))
    try {
      const pipeline = { pipeline: await device.createComputePipelineAsync(description), layout }
      this.finishedByCode.set(shader.code, pipeline)
      return pipeline
    } catch (cause) {
      const [firstError] = (await module.getCompilationInfo()).messages.filter(
        ({ type }) => type === 'error',
      )
      const [details] = (
        firstError ? `line ${firstError.lineNum}: ${firstError.message}` : getErrorMessage(cause)
      ).split('\n')
      throw new LabError(
        'backend',
        `backend: the kernel "${shader.name}" does not compile on this device: ${details}`,
        { cause },
      )
    }
  }

  private getLayout({ writes, hasDynamicOffset = false }: Shader): GPUBindGroupLayout {
    const key = `${hasDynamicOffset} ${writes}`
    let layout = this.layouts.get(key)
    if (!layout) {
      const storage = writes.map(
        (isWritten): GPUBufferBindingLayout => ({
          type: isWritten ? 'storage' : 'read-only-storage',
        }),
      )
      const buffers: GPUBufferBindingLayout[] = [{ type: 'uniform', hasDynamicOffset }, ...storage]
      layout = this.device.createBindGroupLayout({
        entries: buffers.map((buffer, binding) => ({
          binding,
          visibility: GPUShaderStage.COMPUTE,
          buffer,
        })),
      })
      this.layouts.set(key, layout)
    }
    return layout
  }
}
