/* Loads the WebAssembly kernels, and manages the memory in which they work. */

import { LabError } from '../../base/errors.ts'
import { inBrowser } from '../../base/runtime.ts'
import { hasFusedMultiplyAdd } from '../choose.ts'
import type { BackendName } from '../types.ts'
import { readKernels } from './kernels-file.ts'

/**
 * The functions that the compiled kernels export (`assembly/index.ts`). Addresses are bytes in the
 * linear memory, and sizes are numbers of floats. Set-up generates the declarations.
 */
export type Kernels = Omit<typeof import('./build/kernels.js'), 'memory'>

const MIB = 2 ** 20
/** The largest block of AssemblyScript's allocator, without the words that it needs itself. */
const MAX_BLOCK_BYTES = 2 ** 30 - 2 ** 10

/**
 * An instance of the kernels' module with its linear memory, which holds everything that a backend
 * computes.
 */
export class Heap {
  readonly kernels: Kernels
  private readonly memory: WebAssembly.Memory
  private allocatedBlocks = 0

  /**
   * @param usesIntegers whether this memory belongs to the backend `int16`, whose kernels multiply
   * in integers
   */
  constructor(
    module: WebAssembly.Module,
    readonly usesIntegers = false,
  ) {
    const abort = () => {
      throw new Error('the kernels gave up')
    }
    const { memory, ...kernels } = new WebAssembly.Instance(module, { env: { abort } }).exports
    this.memory = memory as WebAssembly.Memory
    this.kernels = kernels as Kernels
    if (usesIntegers) this.kernels.enableIntegers()
  }

  /** The number of allocated blocks, for leak tests. */
  get blocks(): number {
    return this.allocatedBlocks
  }

  /** The size of the whole memory in bytes, which never shrinks. */
  get size(): number {
    return this.memory.buffer.byteLength
  }

  /**
   * Allocates room for this many floats, and returns its address.
   * @throws LabError `backend` if the memory cannot grow that much
   */
  allocate(floats: number): number {
    try {
      if (floats * 4 > MAX_BLOCK_BYTES) throw new Error('more than a block can have')
      const address = this.kernels.allocate(floats * 4)
      this.allocatedBlocks++
      // Addresses above 2 GiB are returned as negative numbers.
      return address >>> 0
    } catch (cause) {
      const [wantedMib, usedMib] = [Math.ceil((floats * 4) / MIB), Math.ceil(this.size / MIB)]
      throw new LabError(
        'backend',
        `backend: simd wants ${wantedMib} MiB beside the ${usedMib} MiB it has, which there is no room for`,
        {
          cause,
        },
      )
    }
  }

  release(address: number): void {
    this.allocatedBlocks--
    this.kernels.release(address)
  }

  /** Returns a view of the memory, which is valid until the next allocation. */
  floats(address: number, count: number): Float32Array<ArrayBuffer> {
    return new Float32Array(this.memory.buffer as ArrayBuffer, address, count)
  }

  /** Like `floats`. */
  integers(address: number, count: number): Uint32Array<ArrayBuffer> {
    return new Uint32Array(this.memory.buffer as ArrayBuffer, address, count)
  }

  /** Like `floats`. */
  bytes(address: number, count: number): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.memory.buffer as ArrayBuffer, address, count)
  }
}

/** The `fused` kernels use fused multiply-add, which rounds once instead of twice. */
const kernelFileNames = { plain: 'kernels', fused: 'kernels-fused' }
type KernelBuild = keyof typeof kernelFileNames
const modules = new Map<KernelBuild, Promise<WebAssembly.Module>>()

/** @throws LabError `backend` if the kernels cannot be loaded */
export const openHeap = async (name: BackendName): Promise<Heap> =>
  new Heap(await loadModule(name), name === 'int16')

/** Returns the compiled kernels, loaded once for this thread. */
function loadModule(name: BackendName): Promise<WebAssembly.Module> {
  const build = name === 'fma' ? 'fused' : 'plain'
  const module =
    modules.get(build) ??
    (inBrowser() ? fetchModule(build) : readModule(build)).catch((error) => {
      // The next call tries again.
      modules.delete(build)
      throw error
    })
  modules.set(build, module)
  return module
}

async function fetchModule(build: KernelBuild): Promise<WebAssembly.Module> {
  const url = (await import('./kernels-url.ts')).kernelUrls[build]
  const response = await fetch(url)
  if (!response.ok)
    throw new LabError(
      'backend',
      `backend: the kernels of simd could not be loaded (${response.status} for ${url})`,
    )
  // Compiling while the bytes arrive would require a MIME type that some web hosts do not know.
  return WebAssembly.compile(await response.arrayBuffer())
}

async function readModule(build: KernelBuild): Promise<WebAssembly.Module> {
  // Some versions of Node only accept the fused kernels after this check, which sets a flag.
  if (build === 'fused') hasFusedMultiplyAdd()
  // The command line sets this variable for its threads if V8 has 256-bit SIMD, which gives the
  // same results. Deno would ask for a permission to read it.
  const hasWideSimd =
    !('Deno' in globalThis) && globalThis.process?.env.TABSWARM_WIDE_KERNELS === '1'
  return WebAssembly.compile(
    await readKernels(`${kernelFileNames[build]}${hasWideSimd ? '-wide' : ''}.wasm`),
  )
}
