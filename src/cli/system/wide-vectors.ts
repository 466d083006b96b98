/*
 * WebAssembly has 128-bit SIMD. On x86, V8 can fuse two such instructions into one of 256 bits, if
 * the CPU has AVX2. Every value is rounded in the same way, so results stay bitwise equal.
 */

import { setFlagsFromString } from 'node:v8'
import { SetupError } from '../../../setup/index.mjs'
import { hasWideKernels } from '../../../setup/kernels.mjs'

/**
 * The fusion is experimental in V8, so it is used only in the versions of Node in which the kernels
 * were tested with it (docs/benchmarks.md).
 */
const TESTED_NODE_VERSIONS = [26]

type Machine = Pick<NodeJS.Process, 'arch' | 'version' | 'env'> & { config: { variables: object } }

/**
 * Whether V8's 256-bit SIMD is available and not turned off.
 * @throws SetupError for a wrong value of TABSWARM_WIDE_VECTORS
 */
export function canUseWideSimd({ arch, version, env, config }: Machine): boolean {
  const switchValue = env.TABSWARM_WIDE_VECTORS || '1'
  if (switchValue !== '0' && switchValue !== '1')
    throw new SetupError(`TABSWARM_WIDE_VECTORS: got "${switchValue}"; allowed: 0, 1`)
  // V8's flag for the fusion is missing in Node for macOS.
  const hasFlag = Boolean(Reflect.get(config.variables, 'v8_enable_wasm_simd256_revec'))
  return (
    switchValue === '1' &&
    hasFlag &&
    arch === 'x64' &&
    TESTED_NODE_VERSIONS.includes(Number.parseInt(version.slice(1), 10))
  )
}

/**
 * Turns on 256-bit SIMD where it is available. This affects all threads, and all WebAssembly that
 * the process compiles afterwards. So only the command line calls it, never the library.
 */
export function enableWideSimd(): void {
  if (!canUseWideSimd(process) || !hasWideKernels()) return
  setFlagsFromString('--experimental-wasm-revectorize')
  process.env.TABSWARM_WIDE_KERNELS = '1'
}
