/*
 * `lab simulate` trains all workers of a run in this process, on all cores. It can also estimate
 * the run's duration on a network with limited bandwidth.
 */

import { randomUUID } from 'node:crypto'
import { availableParallelism } from 'node:os'
import { Command } from 'commander'
import {
  checkMemory,
  countUsefulThreads,
  countWorkers,
  placeSimulation,
  type SimulationResult,
} from '../../cluster/index.ts'
import {
  BackendSelector,
  ConfigError,
  getMaxWorkersForClients,
  isOnGpu,
  type RunConfig,
  usesClientSampling,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { ensureDataset } from '../datasets/prepare-dataset.ts'
import type { Extras } from '../extras.ts'
import { addConfigFlags } from '../flags/config-flags.ts'
import { createNumberParser, createPositiveIntegerParser } from '../flags/flag-values.ts'
import {
  addRunFlags,
  executeRun,
  planRun,
  printRunResult,
  type RunFlags,
  type RunToTrain,
} from '../runs/planned-run.ts'
import { formatBottleneckLine } from '../runs/run-progress.ts'
import { printDryRun } from '../runs/run-settings.ts'
import type { InterruptedRun } from '../runs/types.ts'
import { getMachineMemory } from '../system/memory.ts'
import { terminalCommand } from '../system/paths.ts'
import { nodeBackendOptions } from '../system/tunings.ts'
import { createLocalDataAccess } from '../threads/local-data-access.ts'
import { startSimulationThread } from '../threads/start-thread.ts'

interface SimulateFlags extends RunFlags {
  threads?: number
  bandwidthMbits?: number
  latencyMs?: number
  lossRate?: number
}

export function createSimulateCommand(extras: Extras): Command {
  const command = addRunFlags(new Command('simulate'), extras)
    .description(
      'Train simulated workers without a browser; on the CPU, gives bitwise the same results as real tabs',
    )
    .option(
      '--threads <number>',
      'threads to spread the workers over, at most one for each; a single worker can use them all; default: one for each core. On a GPU always 1. The numbers are the same',
      createPositiveIntegerParser('--threads'),
    )
    .option(
      '--bandwidth-mbits <number>',
      'simulated upload and download speed of every worker, in Mbit/s',
      createNumberParser('--bandwidth-mbits', { min: 0.001 }),
    )
    .option(
      '--latency-ms <number>',
      'simulated latency of every link',
      createNumberParser('--latency-ms', { min: 0 }),
    )
    .option(
      '--loss-rate <number>',
      'simulated chance of a message to be lost and sent again, which takes time; --drop-rate loses messages for good',
      createNumberParser('--loss-rate', { min: 0, max: 0.99 }),
    )
  return addConfigFlags(command).action(async (flags: SimulateFlags) => {
    const run = await planRun(extras, flags, command, { isSimulated: true })
    // With client sampling, each thread gets one worker to simulate clients, unless a flag or a
    // file sets the number of workers. The origin `schema` means that the setting still has its
    // default.
    if (
      usesClientSampling(run.config) &&
      run.origins.workers === 'schema' &&
      flags.config === undefined &&
      !run.unsavedRun
    ) {
      run.config.workers = Math.min(
        getMaxWorkersForClients(run.config),
        flags.threads ?? availableParallelism(),
      )
      run.origins.workers = 'implied'
    }
    const links = run.resumed ? getResumedLinkModel(run.resumed, flags) : toLinkModel(flags)
    if (flags.dryRun) {
      await refuseOversizedRun(run.config, links, flags.threads)
      return printDryRun(run, flags.json)
    }
    const outcome = await executeRun(extras, { ...run, links }, (runToTrain) =>
      simulateInProcess(runToTrain, { ...flags, links }),
    )
    await printRunResult(outcome, flags, () => describeSimulatedTime(outcome.summary, links))
  })
}

/**
 * Checks the memory as the run itself would, but without opening a backend.
 * @throws LabError `backend` if the run cannot fit
 */
async function refuseOversizedRun(
  config: RunConfig,
  links: LinkModel | undefined,
  maxThreads = availableParallelism(),
): Promise<void> {
  if (isOnGpu(config.backend)) return
  const threads = countUsefulThreads(config, Boolean(links), maxThreads)
  await checkMemory(config, threads, getMachineMemory())
}

/**
 * Returns the simulated network of a resumed run.
 * @throws ConfigError if a flag asks for another one
 */
function getResumedLinkModel(
  { checkpoint: { links } }: InterruptedRun,
  flags: SimulateFlags,
): LinkModel | undefined {
  const { bitsPerSecond, latencyMs, lossRate } = links ?? {}
  const networkFlags = [
    ['--bandwidth-mbits', flags.bandwidthMbits, bitsPerSecond && bitsPerSecond / 1e6],
    ['--latency-ms', flags.latencyMs, latencyMs],
    ['--loss-rate', flags.lossRate, lossRate],
  ] as const
  for (const [flag, value, savedValue] of networkFlags)
    if (value !== undefined && value !== savedValue)
      throw new ConfigError([
        {
          field: flag,
          message: `got ${value}, but a run that is resumed keeps its settings; this one has ${savedValue ?? 'none'}`,
        },
      ])
  return links
}

/** Trains all workers in this process. */
export async function simulateInProcess(
  { extras, config, shards, savedWorkers, progress, recorder }: RunToTrain,
  { links, ...flags }: { threads?: number; links?: LinkModel },
): Promise<SimulationResult> {
  if (countWorkers(config, savedWorkers) > config.workers)
    throw new ConfigError([
      {
        field: '--resume',
        message: `got a run that further workers have joined, which a simulation cannot have. Continue it with ${terminalCommand} run --resume`,
      },
    ])
  const { signal } = recorder
  const openDataset = (name: string) =>
    ensureDataset(name, {
      signal,
      onProgress: ({ stage, fraction, detail }) =>
        progress.showPreparation(`${stage} of ${name}`, fraction, detail),
    })
  const {
    choice: backendChoice,
    memoryNote,
    simulate,
  } = await placeSimulation(
    {
      config,
      links,
      onProgress: (stage, fraction) => progress.showPreparation(`the GPU: ${stage}`, fraction),
    },
    {
      backends: new BackendSelector(nodeBackendOptions),
      maxThreads: flags.threads ?? availableParallelism(),
      memory: getMachineMemory(),
      startThread: startSimulationThread,
      prepareDataset: openDataset,
      localDataAccess: createLocalDataAccess({
        openDataset,
        sources: extras.data,
        threads: flags.threads,
        signal,
        showMessage: (line) => progress.print(line),
      }),
    },
  )
  progress.print(memoryNote ?? `backend: ${backendChoice.reason}`)
  if (isOnGpu(backendChoice.name) && (flags.threads ?? 1) > 1)
    process.stderr.write(
      `--threads: got ${flags.threads}, but ${backendChoice.name} computes on the one GPU: all workers stay in one thread\n`,
    )
  return simulate({
    ...recorder,
    run: randomUUID(),
    /** Each worker's shard of the user's own data, if the run has any. */
    userExamples: shards,
    saved: savedWorkers,
    onProgress: (_, fraction) => progress.showPreparation('workers', fraction),
  })
}

/** Returns the network to simulate, or undefined if no flag asks for one. */
function toLinkModel({
  bandwidthMbits,
  latencyMs,
  lossRate,
}: SimulateFlags): LinkModel | undefined {
  if (bandwidthMbits === undefined && latencyMs === undefined && lossRate === undefined)
    return undefined
  const bitsPerSecond = bandwidthMbits === undefined ? undefined : bandwidthMbits * 1e6
  return { bitsPerSecond, downBitsPerSecond: bitsPerSecond, latencyMs, lossRate }
}

/** Says how long the run would take on the simulated network, and what its bottleneck is. */
async function describeSimulatedTime(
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
${steps > 0 ? await formatBottleneckLine({ config, workers, links }) : ''}`
}
