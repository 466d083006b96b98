import { randomUUID } from 'node:crypto'
import { availableParallelism, freemem, totalmem } from 'node:os'
import { Command } from 'commander'
import { imagesToEmbed, type MachineMemory, placeSimulation, type SimulationResult, trainedIn, workersFrom } from '../../cluster/index.ts'
import {
  BackendSelector,
  ConfigError,
  canaryOf,
  exposedBits,
  exposureOf,
  hasClients,
  type Insight,
  isOnGpu,
  isPersonalized,
  isPretrained,
  loraOf,
  maxPlayers,
  modalityOfModel,
  type RunConfig,
  type TrainedModel,
} from '../../engine/index.ts'
import type { LinkModel } from '../../p2p/index.ts'
import { ensureDataset } from '../datasets/index.ts'
import { addConfigFlags } from '../flags/config-flags.ts'
import { parseNumber, parseWholeFrom1 } from '../flags/flag-values.ts'
import { loadBackbone, looksFor } from '../pictures/index.ts'
import { flagsOfOwnData, type InterruptedRun, readInterrupted } from '../runs/interrupted-run.ts'
import { resultTable } from '../runs/result-table.ts'
import { MODEL_FILE, makeResultsFolder, modelFiles, personalFile, type RecordedRun, recordRun } from '../runs/results.ts'
import { limitLine, RunProgress } from '../runs/run-progress.ts'
import { printDryRun, type RunSettings, settingsOfRun } from '../runs/run-settings.ts'
import { addUserDataFlags } from '../runs/user-data.ts'
import { interruptSignal } from '../system/interrupt.ts'
import { readModel } from '../system/read-files.ts'
import { inNode } from '../system/tunings.ts'
import { usualPlace } from '../system/user-paths.ts'
import { startThread } from '../threads/index.ts'

interface SimulateFlags {
  from?: string
  json?: boolean
  out: string
  resume?: string
  threads?: number
  bandwidthMbits?: number
  latencyMs?: number
  lossRate?: number
}

/** The flags of this command, and those of the run schema. */
type Flags = Record<string, unknown> & SimulateFlags

/** `lab simulate`: trains all workers in this process, on all cores. */
export function simulateCommand(): Command {
  const command = new Command('simulate')
    .description('Train simulated workers without a browser; gives bitwise the same results as real tabs')
    .option('--json', 'print the summary as JSON on the last line')
    .option('--out <folder>', 'folder for the results', usualPlace('results'))
    .option('--from <file>', 'continue from the model.safetensors of a run; the last layer starts fresh if the classes differ')
    .option('--resume <folder>', 'continue an interrupted run: its folder, or a file saved by the dashboard')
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
    .option('--latency-ms <number>', 'simulated latency of every link', parseNumber('--latency-ms', { min: 0 }))
    .option(
      '--loss-rate <number>',
      'simulated chance of a message to be lost and sent again, which takes time; --drop-rate loses messages for good',
      parseNumber('--loss-rate', { min: 0, max: 0.99 }),
    )
  return addConfigFlags(addUserDataFlags(command)).action(async (flags: Flags, self: Command) => {
    const run = await plannedRun(flags)
    if (flags.dryRun) return printDryRun(run, flags.json)
    const ownFolder = run.resumed?.folder
    if (!ownFolder) await makeResultsFolder(flags.out)
    else if (self.getOptionValueSource('out') === 'cli')
      throw new ConfigError([{ field: '--out', message: `got ${flags.out}, but the run goes on in its own folder, ${ownFolder}` }])
    const { summary, findings } = await carryOut(run, flags)
    if (summary.status !== 'finished') process.exitCode = 130
    if (flags.json) process.stderr.write(findings)
    process.stdout.write(
      flags.json ? `${JSON.stringify(summary)}\n` : `${resultTable(summary)}\n${findings}${await timeLines(summary, run.links)}`,
    )
  })
}

/** What to simulate, and what to start from. */
interface PlannedRun extends Partial<RunSettings> {
  config: RunConfig
  /** the network to simulate; without one, sending takes no time */
  links?: LinkModel
  /** the run that --resume names */
  resumed?: InterruptedRun
  /** the model that --from names */
  trained: TrainedModel | null
}

async function plannedRun(flags: Flags): Promise<PlannedRun & RunSettings> {
  if (flags.from !== undefined && flags.resume !== undefined)
    throw new ConfigError([{ field: '--from', message: `got ${flags.from}, but --resume goes on with the models of its run` }])
  const resumed = flags.resume === undefined ? undefined : await readInterrupted(flags.resume, flags)
  const trained = flags.from === undefined ? null : await readModel(flags.from)
  const allFlags: Flags = {
    ...(trained && { model: trained.model, layers: trained.layers, whitening: `${trained.whitening ?? false}` }),
    ...(trained && modalityOfModel(trained).needsBackbone && { startFrom: 'photos' }),
    ...(trained && isPretrained(trained.model) && loraFlags(trained)),
    ...flags,
  }
  const run = await settingsOfRun(allFlags, { isSimulated: true }, { run: resumed, trained })
  // Clients are played by a worker for each thread, unless a flag or a file says how many workers there are.
  if (hasClients(run.config) && run.origins.workers === 'schema' && flags.config === undefined) {
    run.config.workers = Math.min(maxPlayers(run.config), flags.threads ?? availableParallelism())
    run.origins.workers = 'implied'
  }
  return { ...run, links: resumed ? savedLinks(resumed, flags) : linksOf(flags), resumed, trained }
}

/** A linear probe has no adapters, and refuses their flags. */
function loraFlags(trained: TrainedModel): Record<string, string> {
  const { loraRank, inputSize, ...ofAdapters } = loraOf(trained)
  return Object.fromEntries(
    Object.entries({ loraRank, inputSize, ...(loraRank > 0 && ofAdapters) }).map(([name, value]) => [name, `${value}`]),
  )
}

/** A resumed run keeps its network. @throws ConfigError if a flag says otherwise */
function savedLinks({ saved: { links } }: InterruptedRun, flags: Flags): PlannedRun['links'] {
  const { bitsPerSecond, latencyMs, lossRate } = links ?? {}
  const network = [
    ['--bandwidth-mbits', flags.bandwidthMbits, bitsPerSecond && bitsPerSecond / 1e6],
    ['--latency-ms', flags.latencyMs, latencyMs],
    ['--loss-rate', flags.lossRate, lossRate],
  ] as const
  for (const [field, value, saved] of network)
    if (value !== undefined && value !== saved)
      throw new ConfigError([
        { field, message: `got ${value}, but a run that is resumed keeps its settings; this one has ${saved ?? 'none'}` },
      ])
  return links
}

/** Trains, and writes the results. `findings` are lines about the model. */
export async function carryOut(
  { config, links, resumed, trained, user, notes }: PlannedRun,
  flags: Pick<Flags, 'out' | 'from' | 'threads'>,
) {
  const signal = interruptSignal()
  const progress = new RunProgress(config)
  const openDataset = (name: string) =>
    ensureDataset(name, {
      signal,
      onProgress: ({ stage, fraction, detail }) => progress.prepare(`${stage} of ${name}`, fraction, detail),
    })
  const looking = { threads: flags.threads, signal, tell: (line: string) => progress.tell(line) }
  const openEmbedders = looksFor(imagesToEmbed(config), looking)
  const { choice, memoryNote, simulate } = await placeSimulation(
    { config, links, onProgress: (stage, fraction) => progress.prepare(`the GPU: ${stage}`, fraction) },
    {
      backends: new BackendSelector(inNode),
      maxThreads: flags.threads ?? availableParallelism(),
      memory: machineMemory(),
      startThread,
      prepareDataset: openDataset,
      here: { openDataset, openEmbedders, loadBackbone: () => loadBackbone(signal) },
    },
  )
  progress.tell(memoryNote ?? `backend: ${choice.reason}`)
  if (isOnGpu(choice.name) && (flags.threads ?? 1) > 1)
    process.stderr.write(`--threads: got ${flags.threads}, but ${choice.name} computes on the one GPU: all workers stay in one thread\n`)
  let averaged: Float32Array | null = null
  const own = new Map<string, Float32Array>()
  const options = {
    run: resumed?.saved.run ?? randomUUID(),
    userExamples: user?.prepared.shards,
    saved: resumed?.saved.worker ?? (trained ? workersFrom(trained, config) : undefined),
    onProgress: (_: string, fraction: number) => progress.prepare('workers', fraction),
    onInsight: (insight: Insight) => {
      if (insight.type === 'models' && insight.rank === 0) averaged = insight.averaged
      if (insight.type === 'models' && isPersonalized(config)) own.set(personalFile(insight.rank), insight.own)
      if (insight.type === 'clients') progress.learning(insight)
    },
  }
  const place = { root: flags.out, files: user?.filesOf?.(config), model: flags.from, notes }
  const summary = await recordRun<RecordedRun & SimulationResult>(
    { ...place, from: resumed, dataFlags: flagsOfOwnData(config, flags), links, progress, signal },
    async (recorder) => {
      const { summary } = await simulate({ ...options, ...recorder })
      if (averaged) await tellSecret(config, averaged, (line) => progress.tell(line))
      return { summary, attachments: averaged && modelFiles(config, [[MODEL_FILE, averaged], ...own]) }
    },
  )
  const lines = averaged && summary.status === 'finished' ? await user?.findings?.(trainedIn(config, averaged), user.prepared) : []
  return { summary, findings: (lines ?? []).map((line) => `${line}\n`).join('') }
}

/** Says how much the model gives away of the run's secret, if it has one. */
async function tellSecret(config: RunConfig, averaged: Float32Array, tell: (line: string) => void): Promise<void> {
  const secret = canaryOf(config.secret)
  if (!secret) return
  const exposure = exposureOf(trainedIn(config, averaged), secret)
  const { rank, codes } = exposure
  tell(
    `secret: of all ${codes} possible codes, the averaged model finds ${rank - 1} likelier than ${secret.code} (exposure ${exposedBits(exposure).toFixed(1)} bits)`,
  )
}

/** The network to simulate; undefined when no flag asks for one. */
function linksOf({ bandwidthMbits, latencyMs, lossRate }: SimulateFlags): LinkModel | undefined {
  if (bandwidthMbits === undefined && latencyMs === undefined && lossRate === undefined) return undefined
  const bitsPerSecond = bandwidthMbits === undefined ? undefined : bandwidthMbits * 1e6
  return { bitsPerSecond, downBitsPerSecond: bitsPerSecond, latencyMs, lossRate }
}

/** How long the run would take on the simulated network, and what limits it. */
async function timeLines({ config, steps, simulatedTime }: SimulationResult['summary'], links: LinkModel | undefined): Promise<string> {
  if (!simulatedTime) return 'Sending took no time in this simulation. To simulate home connections, add --bandwidth-mbits 10.\n'
  const { totalSeconds, computingSeconds, communicatingSeconds } = simulatedTime
  const busyMs = (1000 * computingSeconds) / steps
  const exchangeMs = (1000 * communicatingSeconds) / steps
  const workers = Array.from({ length: config.workers }, (_, rank) => ({ rank, busyMs, exchangeMs, waitedFor: [] }))
  return `on the simulated network: ${totalSeconds.toFixed(1)} s, of these ${computingSeconds.toFixed(1)} s computing (as measured here) and ${communicatingSeconds.toFixed(1)} s communicating
${steps > 0 ? await limitLine({ config, workers, links }) : ''}`
}

/** What Node says about the memory of this machine. `limit` is that of a container; without one, it is 0 or larger than `total`. */
const readings = () => ({ platform: process.platform, total: totalmem(), free: freemem(), limit: process.constrainedMemory() })

/**
 * The memory of this machine. On Macs and in Linux containers, Node counts memory as used that only caches files (libuv#3897), and which programs get
 * whenever they need it. There, all memory counts as free.
 */
export function machineMemory({ platform, total, free, limit } = readings()): MachineMemory {
  if (limit > 0 && limit < total) return { total: limit, free: limit }
  return { total, free: platform === 'darwin' ? total : free }
}
