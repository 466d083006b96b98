// Writes the section "Scaling" of docs/benchmarks.md and its table of costs, from times measured on
// a machine.

import { Matrix, SingularValueDecomposition } from 'ml-matrix'
import {
  buildGraph,
  buildModel,
  createPlainVectorSpace,
  exactTopK,
  gapPerRound,
  type ModelName,
  mixingMatrix,
  randomStream,
  shapes10,
  type TopologyName,
  topologyNames,
} from '../../../src/engine/index.ts'
import { getTopologyPeriod } from '../../../src/engine/topology/graphs.ts'
import { formatCsv, formatMarkdownTable } from '../../../src/library/index.ts'
import { type LinkModel, MAX_TABS } from '../../../src/p2p/index.ts'
import type { FrameArray } from '../../../src/p2p/wire/frame.ts'
import { type RoundCost, type RoundWay, roundCost } from './round-cost.ts'

/** Times of a single core. */
export interface MachineTimes {
  /** time for the gradient of a batch */
  computingSeconds: number
  codingSecondsPerByte: { made: number; read: number }
}

/** A run of real peers, all on one machine. */
export interface PeersMeasured {
  peers: number
  model: ModelName
  /** time per round */
  predictedSeconds: number
  seconds: number
  /** CPU time per round, for all peers together */
  predictedProcessorSeconds: number
  processorSeconds: number
  cores: number
}

export interface PageFacts {
  model: ModelName
  batch: number
  times: MachineTimes
  peers: PeersMeasured
  machine: string
}

const SIZES = [4, 16, 64, 256, 1_024]
const MAX_SIZE = SIZES[SIZES.length - 1]
/**
 * The most workers for which the page says how fast they agree. For more, this takes minutes to
 * compute.
 */
const MAX_AGREEING = 256
const KEPT = 0.01

const networks: { name: string; says: string; links: LinkModel }[] = [
  {
    name: 'at home',
    says: '20 Mbit/s up, 100 Mbit/s down, 20 ms',
    links: { bitsPerSecond: 20e6, downBitsPerSecond: 100e6, latencyMs: 20 },
  },
  {
    name: 'on a campus',
    says: '100 Mbit/s, 3 ms',
    links: { bitsPerSecond: 100e6, downBitsPerSecond: 100e6, latencyMs: 3 },
  },
  {
    name: 'in a data center',
    says: '10 Gbit/s, 0.1 ms',
    links: { bitsPerSecond: 10e9, downBitsPerSecond: 10e9, latencyMs: 0.1 },
  },
]
const HOME = 0

/** A row of the tables: one way in which workers can exchange vectors. */
interface Row {
  name: string
  way(workers: number): RoundWay
  sent: FrameArray[]
  /**
   * rounds until the differences between models have shrunk to a tenth; null if no models are sent
   */
  roundsToAgree(workers: number): number | null
}

/** Where the costs of a round are kept, relative to the page. */
export const COSTS_FILE = 'results/scaling.csv'

/** Replaces the section about scaling in a page, or adds it at the end. */
export function withSection(page: string, section: string): string {
  const old = /^## Scaling\n.*?(?=\n## |(?!.))/ms
  return old.test(page) ? page.replace(old, () => section) : `${page}\n${section}`.trimStart()
}

/** @returns the section in Markdown, and the content of `COSTS_FILE` */
export async function scalingTexts({
  model,
  batch,
  times,
  peers,
  machine,
}: PageFacts): Promise<{ section: string; csv: string }> {
  const { size } = buildModel(model, shapes10.manifest)
  const sent: FrameArray[] = [
    { kind: 'model', message: { kind: 'dense', size, values: new Float32Array(size) } },
  ]
  const once = () => 1
  const rows: Row[] = [
    ...topologyNames.map((name) => ({
      name: `\`${name}\``,
      way: (workers: number) => buildGraph(name, workers),
      sent,
      roundsToAgree: (workers: number) => gossipRounds(name, workers),
    })),
    { name: 'average: `ring`', way: () => 'ring', sent, roundsToAgree: once },
    { name: 'average: `server`', way: () => 'server', sent, roundsToAgree: once },
    { name: 'average: `all-gather`', way: () => 'all-gather', sent, roundsToAgree: once },
    {
      name: `average: \`all-gather\`, largest ${100 * KEPT} %`,
      way: () => 'all-gather',
      sent: await largest(size),
      roundsToAgree: () => null,
    },
  ]
  const costs: RoundCost[][] = []
  for (const { name, way, sent } of rows) {
    process.stderr.write(`${name}\n`)
    const options = { arrays: sent, networks: networks.map(({ links }) => links), ...times }
    const own: RoundCost[] = []
    for (const workers of SIZES)
      own.push(await roundCost({ ...options, size: workers, way: way(workers) }))
    costs.push(own)
  }
  const agreeing = rows.map(({ name, roundsToAgree }, row) =>
    SIZES.filter((workers) => workers <= MAX_AGREEING).map((workers, column) => {
      const rounds = roundsToAgree(workers)
      return {
        name,
        rounds,
        seconds:
          rounds === null ? Number.POSITIVE_INFINITY : rounds * costs[row][column].seconds[HOME],
      }
    }),
  )
  /** Rows with the same values are combined into one. */
  const linesOf = <Cell,>(cells: Cell[][], text: (cell: Cell) => string) => {
    const names = new Map<string, { names: string[]; texts: string[] }>()
    for (const [row, { name }] of rows.entries()) {
      const texts = cells[row].map(text)
      if (texts.includes('')) continue
      const same = names.get(texts.join()) ?? { names: [], texts }
      same.names.push(name)
      names.set(texts.join(), same)
    }
    return [...names.values()].map(({ names, texts }) => [names.join(', '), ...texts])
  }
  const costLines = (what: string, text: (cost: RoundCost) => string) =>
    linesOf(costs, text).map(([name, ...texts]) => [what, name.replaceAll('`', ''), ...texts])
  const csv = formatCsv(
    [
      ['per round', 'exchange', ...SIZES.map((workers) => `${workers} workers`)],
      ...costLines('bytes of the worker that sends most', ({ sentBytes }) => megabytes(sentBytes)),
      ...networks.flatMap(({ name, says }, i) =>
        costLines(`time ${name} (${says})`, ({ seconds }) => duration(seconds[i])),
      ),
    ],
    { lineEnd: '\n' },
  )
  const agreement = formatMarkdownTable(
    ['workers', ...SIZES.slice(0, agreeing[0].length).map(count)],
    linesOf(agreeing, ({ rounds, seconds }) =>
      rounds === null ? '' : `${count(rounds)}: ${duration(seconds)}`,
    ),
  )

  const section = `## Scaling

<!-- npm run scaling writes what follows -->

\`npm run scaling\` writes this section, and [the bytes and times of a round](${COSTS_FILE}) for every way to exchange, at home, on a campus and in a data center. In a round, each worker computes a gradient on ${batch} images, which takes ${duration(times.computingSeconds)} on one core (${machine}), and exchanges the ${count(size)} parameters of \`${model}\`. Bytes are those of real messages, and times come from simulated clocks. A run has at most ${MAX_TABS} workers; the figures for more are computed from the messages of one round.

${conclusions(costs)}

${agreement}

${measuredText(peers)}
`
  return { section, csv }
}

function conclusions(costs: RoundCost[][]): string {
  const [ring, complete] = (['ring', 'complete'] as const).map((name) =>
    topologyNames.indexOf(name),
  )
  const last = SIZES.length - 1
  const home = (row: number, column: number) => duration(costs[row][column].seconds[HOME])
  return [
    `**A round on a ring takes as long with ${count(MAX_SIZE)} workers as with ${SIZES[0]}**: ${home(ring, last)} at home (${networks[HOME].says}). All-to-all takes ${home(complete, 0)} with ${SIZES[0]} and ${home(complete, last)} with ${count(MAX_SIZE)}, because it sends ${count(Math.round(costs[complete][last].sentBytes / costs[ring][last].sentBytes))} times as much.`,
    '**But on a ring, more workers need many more rounds to agree**, because information moves only one worker further in each. These are the rounds, and their time at home, until the differences between models have shrunk to a tenth, without further training:',
  ].join('\n\n')
}

function measuredText({ peers, model, cores, ...round }: PeersMeasured): string {
  const had = round.processorSeconds / round.seconds
  const others =
    had > 0.8 * cores
      ? ''
      : ` The workers only got ${had.toPrecision(2)} of the ${cores} cores, because other programs were running. With all cores to themselves, a round would take about ${duration(round.processorSeconds / cores)}.`
  return `**Real connections cost more.** ${peers} workers without a browser trained \`${model}\` on a ring, over WebRTC on this machine. A round took ${duration(round.seconds)}, and ${duration(round.processorSeconds)} of CPU time in all; computing and encoding alone predict ${duration(round.predictedSeconds)} and ${duration(round.predictedProcessorSeconds)}. The rest goes into encryption, packets, the room and its metrics.${others}`
}

/**
 * The largest entries of a random vector. Their positions are random too, which affects how short
 * they can be encoded.
 */
async function largest(size: number): Promise<FrameArray[]> {
  const vector = createPlainVectorSpace(size).zeros()
  const random = randomStream(1, 'scaling')
  vector.write(Float32Array.from({ length: size }, () => random.uniform() - 0.5))
  return [
    { kind: 'gradient', message: await exactTopK(Math.round(KEPT * size)).compress(vector, 0) },
  ]
}

/** Rounds until the differences between models have shrunk to a tenth. */
function gossipRounds(topology: TopologyName, workers: number): number {
  if (topology === 'kautz')
    return roundsByPowers(new Matrix(mixingMatrix(topology, workers)).sub(1 / workers))
  const gap = gapPerRound(topology, workers)
  // All have the exact mean after a whole sequence, but not before.
  return gap === 1
    ? getTopologyPeriod(topology, workers)
    : Math.max(1, Math.ceil(Math.log(0.1) / Math.log(1 - gap)))
}

/**
 * The eigenvalues of a matrix that is not normal only tell how fast its late rounds mix, so this
 * takes the spectral norms of its powers.
 */
function roundsByPowers(centered: Matrix): number {
  let rounds = 1
  for (
    let power = centered;
    new SingularValueDecomposition(power).norm2 > 0.1;
    power = power.mmul(centered)
  )
    rounds++
  return rounds
}

function duration(seconds: number): string {
  if (seconds < 0.9995) return `${Number((1_000 * seconds).toPrecision(2))} ms`
  const [unit, length] =
    seconds < 120
      ? ['s', 1]
      : seconds < 7_200
        ? ['min', 60]
        : seconds < 172_800
          ? ['h', 3_600]
          : ['days', 86_400]
  return `${Number((seconds / Number(length)).toPrecision(2))} ${unit}`
}

const count = (value: number) => value.toLocaleString('en-US')
const megabytes = (bytes: number) => `${Number((bytes / 1e6).toPrecision(2))} MB`
