// @module-tag long
/*
 * Firefox compiles WGSL with naga, which is stricter than Chromium's compiler in places.
 * `cargo install naga-cli` installs it.
 */

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { shapes10 } from '../../data/shapes10.ts'
import { modelsWithEveryLayer } from '../../models/every-layer.fixture.ts'
import { buildModel, modelNames } from '../../models/index.ts'
import type { Model } from '../../models/types.ts'
import { compilePlan } from '../../plan/compile.ts'
import { markFloat16Regions } from './float16-storage.ts'
import { generateKernels } from './kernels/index.ts'
import { BufferMemory } from './memory.ts'
import { generateShader } from './shader.ts'
import { getTiles, largeVariants, smallVariants } from './tiles.ts'
import { everyOperation } from './vectors/self-test.ts'
import { generateVectorShader } from './vectors/shader.ts'
import { defineFormulaShader, vectorShaders } from './vectors/shaders.ts'

const allTiles = [
  getTiles('plain'),
  getTiles(largeVariants),
  getTiles({ ...smallVariants, reduction: 'subgroups' }, { lanes: 128, subgroupSize: 16 }),
]

/**
 * Training with several workers, with frozen BatchNorm and in float16, and evaluation, each with
 * every variant.
 */
function shadersOf(model: Model): string[] {
  const [several, halves] = [0, 1].map(() => compilePlan(model, 16, 'gradient'))
  markFloat16Regions(halves.operations)
  return [
    several,
    halves,
    compilePlan(model, 16, 'gradient', 'frozen'),
    compilePlan(model, 16, 'gradient', 'folded'),
    compilePlan(model, 16, 'evaluation'),
  ].flatMap((plan) =>
    allTiles.flatMap((tiles) => {
      const { work, slices } = generateKernels(plan.operations, tiles)
      const memory = new BufferMemory(plan, [], slices, 2, { maxStorageBufferBindingSize: 2 ** 30 })
      return work.map(({ kernel }) =>
        generateShader(plan === several ? memory.addNetworkStrides(kernel) : kernel),
      )
    }),
  )
}

/** Returns naga's complaints. */
function validate(shaders: string[]): string {
  const cwd = mkdtempSync(path.join(tmpdir(), 'naga-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  const files = shaders.map((_, k) => `${k}.wgsl`)
  // naga 30 has the subgroup functions, but not yet their directive.
  for (const [k, code] of shaders.entries())
    writeFileSync(path.join(cwd, files[k]), code.replace('enable subgroups;', ''))
  const { status, stderr } = spawnSync('naga', ['--bulk-validate', ...files], {
    cwd,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  })
  return status === 0 ? '' : `exit code ${status}: ${stderr.slice(0, 2_000)}`
}

describe.runIf(spawnSync('naga', ['--version']).status === 0)('naga', () => {
  it('accepts every shader of every model, and those for vectors', async ({ annotate }) => {
    const models = [
      ...modelNames.map((name) => buildModel(name, shapes10.manifest)),
      ...modelsWithEveryLayer,
    ]
    const formula = defineFormulaShader(everyOperation, ['values', 'values', 'single', 'number'])
    const shaders = new Set([
      ...[...Object.values(vectorShaders), formula].map(
        (shader) => generateVectorShader(shader, 2).code,
      ),
      ...models.flatMap(shadersOf),
    ])
    expect(validate([...shaders])).toBe('')
    await annotate(`${shaders.size} shaders`)
  })

  it('refuses a shader with a wrong type', () => {
    const { code } = generateVectorShader(vectorShaders.add)
    expect(validate([code.replace('keep * ', 'size * ')])).toContain('0.wgsl')
  })
})
