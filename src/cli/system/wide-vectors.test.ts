// @module-tag long

import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { labScript } from './paths.ts'
import { canUseWideSimd } from './wide-vectors.ts'

const machine = {
  arch: 'x64',
  version: 'v26.15.1',
  env: {},
  config: { variables: { v8_enable_wasm_simd256_revec: 1 } },
} as const

it('is used on x86 with a tested Node, unless it is turned off', () => {
  expect(canUseWideSimd(machine)).toBe(true)
  for (const other of [
    { arch: 'arm64' as const },
    { config: { variables: {} } },
    { version: 'v27.0.0' },
    { version: 'v240.0.0' },
    { env: { TABSWARM_WIDE_VECTORS: '0' } },
  ])
    expect(canUseWideSimd({ ...machine, ...other })).toBe(false)
  expect(() => canUseWideSimd({ ...machine, env: { TABSWARM_WIDE_VECTORS: 'off' } })).toThrow(
    'got "off"; allowed: 0, 1',
  )
})

// A Node without wide vectors still runs the kernels that are unrolled for them.
it.each(['resnet20-gn', 'resnet20-evonorm', 'fast-bn', 'vit', 'cnn-niid', 'vit --backend int16'])(
  'gives bitwise the same results for %s',
  async (model) => {
    const out = await mkdtemp(path.join(tmpdir(), 'tabswarm-wide-'))
    onTestFinished(() => rm(out, { recursive: true }))
    const backendFlag = model.includes('--backend') ? '' : '--backend simd '
    const flags = `${backendFlag}--model ${model} --workers 2 --threads 1 --steps 2 --batch-size 9 --train-images 100 --test-images 10 --json`
    const trained = async (TABSWARM_WIDE_VECTORS: string) => {
      const env = {
        ...process.env,
        TABSWARM_WIDE_VECTORS,
        TABSWARM_WIDE_KERNELS: TABSWARM_WIDE_VECTORS,
      }
      const { stdout } = await promisify(execFile)(
        process.execPath,
        [labScript, 'simulate', ...flags.split(' '), '--out', out],
        { env },
      )
      return JSON.parse(stdout).parametersSha256
    }
    const narrow = await trained('0')
    expect(narrow).toMatch(/^[0-9a-f]{64}$/)
    expect(await trained('1')).toBe(narrow)
  },
)
