// @module-tag long
/*
 * Mutation tests of the self-test: each shader is corrupted in turn, as a wrong driver might, and
 * the self-test must notice.
 */

import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { shapes10 } from '../../data/shapes10.ts'
import { buildModel, type ModelName } from '../../models/index.ts'
import type { Mode } from '../../models/types.ts'
import { compilePlan } from '../../plan/compile.ts'
import type { Purpose } from '../../plan/writer.ts'
import { Gpu } from './backend.ts'
import { compileForGpu } from './compiled.ts'
import { Pipelines, type Shader } from './pipelines.ts'
import { runSelfTest } from './self-test.ts'
import { getTiles, type KernelVariants, largeVariants, smallVariants } from './tiles.ts'
import { GpuDevice } from './vectors/device.ts'
import { findVectorFault } from './vectors/self-test.ts'
import { generateVectorShader } from './vectors/shader.ts'
import { vectorShaders } from './vectors/shaders.ts'

let gpu: Gpu
beforeAll(async () => {
  gpu = await Gpu.open({ name: 'wgsl' })
})

/** Compiles what `change` makes of each shader. */
class Miscompiling extends Pipelines {
  constructor(private readonly change: (shader: Shader) => string) {
    super(gpu.commands.device)
  }

  override getForShader(shader: Shader) {
    return gpu.pipelines.getForShader({ ...shader, code: this.change(shader) })
  }

  override getAtOnce(shader: Shader) {
    return gpu.pipelines.getAtOnce({ ...shader, code: this.change(shader) })
  }
}

interface Case {
  model: ModelName
  layers?: string
  kernels: KernelVariants
  purpose: Purpose
  mode?: Mode
  networks?: number
}

async function tested(
  { model, layers, kernels, purpose, mode, networks }: Case,
  change: (shader: Shader) => string,
) {
  const plan = compilePlan(buildModel(model, shapes10.manifest, { layers }), 2, purpose, mode)
  const compiled = await compileForGpu(plan, gpu.commands, new Miscompiling(change), {
    tiles: getTiles(kernels),
    networks,
  })
  return runSelfTest('wgsl', gpu.vectors, { compiled, purpose, mode }).finally(compiled.destroy)
}

/**
 * Every third value that the shader stores is a quarter too small. A factor for all would be undone
 * by a normalization.
 */
const wrongStores = (code: string) =>
  code.replaceAll(/(fn store_.* = \w+\()/g, '$1select(1.0, 0.75, at % 3 == 0) * ')
const wrongWorker = (code: string) => code.replace('network = i32(id.z);', 'network = 0;')

async function survivorsOf(
  given: Case,
  mutate: (code: string) => string,
): Promise<{ mutants: number; survivors: string[] }> {
  const shaders = new Map<string, string>()
  const unchanged = await tested(given, ({ name, code }) => {
    shaders.set(code, name)
    return code
  })
  expect(unchanged).toMatchObject({ loss: expect.any(Number) })
  const survivors: string[] = []
  for (const [victim, name] of shaders) {
    expect(mutate(victim), name).not.toBe(victim)
    if (
      typeof (await tested(given, ({ code }) => (code === victim ? mutate(code) : code))) !==
      'string'
    )
      survivors.push(name)
  }
  return { mutants: shaders.size, survivors }
}

const variants = { plain: 'plain', large: largeVariants, small: smallVariants } as const
/** Others take minutes on a software adapter: VITE_MUTATE=resnet20-gn:plain,vit:plain */
const chosen = String(import.meta.env.VITE_MUTATE ?? 'cnn-tiny:large').split(',')

describe.each(chosen)('the self-test of %s', (name) => {
  const [model, variant] = name.split(':') as [ModelName, keyof typeof variants]
  const plans: [Purpose, Mode?][] = [['gradient'], ['evaluation']]
  if (buildModel(model, shapes10.manifest).batchNormScope)
    plans.push(['gradient', 'frozen'], ['gradient', 'folded'])

  it.for(plans)(
    'notices wrong values from each shader: %s',
    async ([purpose, mode], { annotate }) => {
      const { mutants, survivors } = await survivorsOf(
        { model, kernels: variants[variant], purpose, mode },
        wrongStores,
      )
      await annotate(`${mutants - survivors.length} of ${mutants} mutants noticed`)
      expect(survivors).toEqual([])
    },
  )
})

describe('the self-test', () => {
  const normalized = (stride: number) => [{ op: 'conv', out: 16, stride }, { op: 'batch-norm' }]
  const block = [
    ...normalized(2),
    { op: 'relu', name: 'x' },
    ...normalized(1),
    { op: 'add', with: 'x' },
    { op: 'relu' },
  ]
  const layers = JSON.stringify([{ op: 'max-pool', size: 4 }, ...block])

  it.each(['plain', 'large'] as const)(
    'passes folded BatchNorm with the %s kernels, and notices a fault in the fold',
    async (variant) => {
      const given: Case = {
        model: 'own-layers',
        layers,
        kernels: variants[variant],
        purpose: 'gradient',
        mode: 'folded',
        networks: 2,
      }
      expect(await tested(given, ({ code }) => code)).toMatchObject({ loss: expect.any(Number) })
      for (const victim of ['fold', 'folded filter gradient', 'folded scale gradient'])
        expect(
          await tested(given, ({ name, code }) => (name === victim ? wrongStores(code) : code)),
          victim,
        ).toMatch(/off by/)
    },
  )

  it('notices each shader that computes in the memory of worker 0', async ({ annotate }) => {
    const { mutants, survivors } = await survivorsOf(
      { model: 'cnn-tiny', kernels: 'plain', purpose: 'gradient', networks: 2 },
      wrongWorker,
    )
    await annotate(`${mutants - survivors.length} of ${mutants} mutants noticed`)
    expect(survivors).toEqual([])
  })

  it.each([
    ['several tensors', '1.02', /^gradient off by 0.0/],
    [
      'one small tensor',
      'select(1.0, 0.948, at >= FROM && at < TO)',
      /^gradient of stage1.norm.bias off by 0.0/,
    ],
  ])('notices an error of a few percent in %s', async (_, factor, message) => {
    const [, , { offset, size }] = buildModel('cnn', shapes10.manifest).parameters
    const wrong = factor.replace('FROM', `${offset}`).replace('TO', `${offset + size}`)
    const change = ({ code }: Shader) =>
      code.replace(/(fn store_gradient.* = \w+\()value/, `$1${wrong} * value`)
    expect(await tested({ model: 'cnn', kernels: 'plain', purpose: 'gradient' }, change)).toMatch(
      message,
    )
  })

  it('passes the shaders for vectors', async () => {
    expect(await findVectorFault(gpu.vectors)).toBeNull()
  })

  it.each([...Object.keys(vectorShaders), 'assign'])(
    'notices if the vector shader %s leaves out every third word',
    async (victim) => {
      const victimCode = victim in vectorShaders && generateVectorShader(vectorShaders[victim]).code
      const leaveOut = ({ name, code }: Shader) =>
        name === victim || code === victimCode
          ? code.replaceAll(
              /fn (storeWord|increase)\(.*?{/g,
              (head, name) =>
                `${head} if (i % 3u == 0u) { return ${name === 'increase' ? '0u' : ''}; }`,
            )
          : code
      const { commands } = gpu
      const { beforeSubmit } = commands
      onTestFinished(() => void Object.assign(commands, { beforeSubmit }))
      const device = await GpuDevice.open(commands, new Miscompiling(leaveOut))
      expect(await findVectorFault(device)).toContain('is off by')
    },
  )
})
