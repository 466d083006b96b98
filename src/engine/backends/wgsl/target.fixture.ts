import { randomStream } from '../../base/random.ts'
import type { Region } from '../../plan/operations.ts'
import { fromFloat16Bits, toFloat16Bits } from '../contract/half.fixture.ts'
import type { Contents, Target } from '../contract/target.fixture.ts'
import { openDevice } from '../gpu.ts'
import type { WgslName } from '../types.ts'
import { Commands } from './commands.ts'
import { compileForGpu } from './compiled.ts'
import { markFloat16Regions } from './float16-storage.ts'
import type { KernelMemory } from './kernel.ts'
import { Pipelines } from './pipelines.ts'
import {
  type DeviceLimits,
  hardwareTiles,
  readDeviceLimits,
  softwareTiles,
  type Tiles,
} from './tiles.ts'

const partsOn = async (halves: boolean) => {
  const device = await openDevice(halves)
  return { commands: new Commands(device), pipelines: new Pipelines(device) }
}

/**
 * Returns the tiles of a software adapter for 0, those of hardware for 1, and random ones for other
 * numbers.
 */
function tilesOf(variant: number, { subgroupSize }: DeviceLimits): Tiles {
  if (variant <= 1) return variant === 0 ? softwareTiles : hardwareTiles
  const random = randomStream(variant, 'tiles')
  const one = <const T>(...of: T[]) => of[random.integer(of.length)]
  const conv = () => ({
    pixels: one(1, 2, 4, 8, 16),
    channels: one(4, 8, 16),
    loadWidth: one(1, 4),
  })
  return {
    usesWorkgroupMemory: one(true, false),
    lanes: one(128, 256),
    subgroupSize: one(0, subgroupSize),
    fusesNormalization: one(true, false),
    maxGemmPixels: one(4, 8),
    conv: conv(),
    inputGradient: conv(),
    filterGradient: {
      pixels: one(1, 2, 4),
      channels: one(4, 8),
      denseChannels: 16,
      outChannels: one(4, 8),
      threads: one(1, 64, 65_536),
    },
    chunk: one(1, 3, 7, 16, 64),
    tokens: { forward: one(1, 3, 5), gradient: one(1, 3, 5) },
    evaluationBatch: 32,
  }
}

export function createWgslTarget(name: WgslName): Target {
  let parts: ReturnType<typeof partsOn> | null = null
  return {
    name,
    run: async (...given) => {
      parts ??= partsOn(name === 'wgsl-f16')
      return run(name, await parts, ...given)
    },
  }
}

async function run(
  name: WgslName,
  { commands, pipelines }: Awaited<ReturnType<typeof partsOn>>,
  ...[plan, { regions, parameters, gradient, state, labels }, variant]: Parameters<Target['run']>
): Promise<Contents> {
  // Single operations get and return gradients as they are, so there is no loss scale.
  if (name === 'wgsl-f16') markFloat16Regions(plan.operations)
  // The plan computes up to three networks at once, of which the last one is compared.
  const networks = 1 + (variant % 3)
  const compiled = await compileForGpu(plan, commands, pipelines, {
    tiles: tilesOf(variant, readDeviceLimits(commands.device)),
    networks,
  })
  const placeOf = (at: KernelMemory) => compiled.locate(at, networks - 1)
  for (let time = 0; time < 2; time++) {
    for (const [region, values] of regions)
      commands.write(
        region.half ? Uint16Array.from(values, toFloat16Bits) : values,
        placeOf(region),
      )
    commands.write(parameters, placeOf('parameters'))
    commands.write(gradient, placeOf('gradient'))
    commands.write(state, placeOf('state'))
    commands.write(Uint32Array.from(labels), placeOf('labels'))
    for (const { pipeline, group, grid } of compiled.dispatches)
      commands.dispatch(pipeline, group, grid, undefined, networks)
  }
  const read = async (at: KernelMemory, count: number) =>
    new Float32Array(await commands.read(placeOf(at), count * 4))
  const readHalves = async (at: KernelMemory, count: number) =>
    Float32Array.from(new Uint16Array(await commands.read(placeOf(at), count * 2)), fromFloat16Bits)
  const readRegion = async (region: Region, count: number) =>
    [region, await (region.half ? readHalves : read)(region, count)] as const
  const found: Contents = {
    regions: new Map(
      await Promise.all([...regions].map(([region, { length }]) => readRegion(region, length))),
    ),
    parameters,
    labels,
    gradient: await read('gradient', gradient.length),
    state: await read('state', state.length),
  }
  compiled.destroy()
  return found
}
