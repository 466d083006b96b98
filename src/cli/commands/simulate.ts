import { randomUUID } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { Command } from 'commander'
import { placeSimulation, type SimulationResult } from '../../cluster/index.ts'
import {
  BackendSelector,
  ConfigError,
  getMaxWorkersForClients,
  hasClients,
  isOnGpu,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import type { Extras } from '../extras.ts'
import { addConfigFlags } from '../flags/config-flags.ts'
import { parseNumber, parseWholeFrom1 } from '../flags/flag-values.ts'
import type { InterruptedRun } from '../runs/interrupted-run.ts'
import {
  addRunFlags,
  carryOut,
  plannedRun,
  printResult,
  type RunFlags,
  type RunToTrain,
} from '../runs/planned-run.ts'
import { limitLine } from '../runs/run-progress.ts'
import { printDryRun } from '../runs/run-settings.ts'
import { machineMemory } from '../system/memory.ts'
import { inNode } from '../system/tunings.ts'
import { dataHere } from '../threads/data-place.ts'
import { startThread } from '../threads/start-thread.ts'

interface SimulateFlags extends RunFlags {
  threads?: number
  bandwidthMbits?: number
  latencyMs?: number
  lossRate?: number
}

/** `lab simulate`: trains all workers in this process, on all cores. */
export function simulateCommand(extras: Extras): Command {
  const command = addRunFlags(new Command('simulate'), extras)
    .description(
      'Train simulated workers without a browser; gives bitwise the same results as real tabs',
    )
    .option(
      '--threads <number>',
      'threads to spread the workers over, at most one for each; a single worker can use them all; default: one for each core. With wgsl always 1, for there is one GPU. The numbers are the same',
      parseWholeFrom1('--threads'),
    )
    .option(
      '--bandwidth-mbits <number>',
      'simulated upload and download speed of every worker, in Mbit/s',
      parseNumber('--bandwidth-mbits', { min: 0.001 }),
    )
    .option(
      '--latency-ms <number>',
      'simulated latency of every link',
      parseNumber('--latency-ms', { min: 0 }),
    )
    .option(
      '--loss-rate <number>',
      'simulated chance of a message to be lost and sent again, which takes time; --drop-rate loses messages for good',
      parseNumber('--loss-rate', { min: 0, max: 0.99 }),
    )
  return addConfigFlags(command).action(async (flags: SimulateFlags) => {
    const run = await plannedRun(extras, flags, command, true)
    // Clients are played by a worker for each thread, unless a flag or a file says how many workers
    // there are.
    if (hasClients(run.config) && run.origins.workers === 'schema' && flags.config === undefined) {
      run.config.workers = Math.min(
        getMaxWorkersForClients(run.config),
        flags.threads ?? availableParallelism(),
      )
      run.origins.workers = 'implied'
    }
    const links = run.resumed ? savedLinks(run.resumed, flags) : linksOf(flags)
    if (flags.dryRun) return printDryRun(run, flags.json)
    const ended = await carryOut(extras, { ...run, links }, (toTrain) =>
      simulateHere(toTrain, { ...flags, links }),
    )
    await printResult(ended, flags, () => timeLines(ended.summary, links))
  })
}

/** A resumed run keeps its network. @throws ConfigError if a flag says otherwise */
function savedLinks(
  { saved: { links } }: InterruptedRun,
  flags: SimulateFlags,
): LinkModel | undefined {
  const { bitsPerSecond, latencyMs, lossRate } = links ?? {}
  const network = [
    ['--bandwidth-mbits', flags.bandwidthMbits, bitsPerSecond && bitsPerSecond / 1e6],
    ['--latency-ms', flags.latencyMs, latencyMs],
    ['--loss-rate', flags.lossRate, lossRate],
  ] as const
  for (const [field, value, saved] of network)
    if (value !== undefined && value !== saved)
      throw new ConfigError([
        {
          field,
          message: `got ${value}, but a run that is resumed keeps its settings; this one has ${saved ?? 'none'}`,
        },
      ])
  return links
}

/** Trains all workers in this process. */
export async function simulateHere(
  { extras, config, shards, saved, progress, recorder }: RunToTrain,
  { links, ...flags }: { threads?: number; links?: LinkModel },
): Promise<SimulationResult> {
  const { signal } = recorder
  const openDataset = (name: string) =>
    ensureDataset(name, {
      signal,
      onProgress: ({ stage, fraction, detail }) =>
        progress.prepare(`${stage} of ${name}`, fraction, detail),
    })
  const { choice, memoryNote, simulate } = await placeSimulation(
    {
      config,
      links,
      onProgress: (stage, fraction) => progress.prepare(`the GPU: ${stage}`, fraction),
    },
    {
      backends: new BackendSelector(inNode),
      maxThreads: flags.threads ?? availableParallelism(),
      memory: machineMemory(),
      startThread,
      prepareDataset: openDataset,
      localDataAccess: dataHere({
        openDataset,
        sources: extras.data,
        threads: flags.threads,
        signal,
        tell: (line) => progress.tell(line),
      }),
    },
  )
  progress.tell(memoryNote ?? `backend: ${choice.reason}`)
  if (isOnGpu(choice.name) && (flags.threads ?? 1) > 1)
    process.stderr.write(
      `--threads: got ${flags.threads}, but ${choice.name} computes on the one GPU: all workers stay in one thread\n`,
    )
  return simulate({
    ...recorder,
    run: randomUUID(),
    brought: shards,
    saved,
    onProgress: (_, fraction) => progress.prepare('workers', fraction),
  })
}

/** The network to simulate; undefined when no flag asks for one. */
function linksOf({ bandwidthMbits, latencyMs, lossRate }: SimulateFlags): LinkModel | undefined {
  if (bandwidthMbits === undefined && latencyMs === undefined && lossRate === undefined)
    return undefined
  const bitsPerSecond = bandwidthMbits === undefined ? undefined : bandwidthMbits * 1e6
  return { bitsPerSecond, downBitsPerSecond: bitsPerSecond, latencyMs, lossRate }
}

/** How long the run would take on the simulated network, and what limits it. */
async function timeLines(
  { config, steps, simulatedTime }: SimulationResult['summary'],
  links: LinkModel | undefined,
): Promise<string> {
  if (!simulatedTime)
    return 'Sending took no time in this simulation. To simulate home connections, add --bandwidth-mbits 10.\n'
  const { totalSeconds, computingSeconds, communicatingSeconds } = simulatedTime
  const busyMs = (1000 * computingSeconds) / steps
  const exchangeMs = (1000 * communicatingSeconds) / steps
  const workers = Array.from({ length: config.workers }, (_, rank) => ({
    rank,
    busyMs,
    exchangeMs,
    waitedFor: [],
  }))
  return `on the simulated network: ${totalSeconds.toFixed(1)} s, of these ${computingSeconds.toFixed(1)} s computing (as measured here) and ${communicatingSeconds.toFixed(1)} s communicating
${steps > 0 ? await limitLine({ config, workers, links }) : ''}`
}
