/* The algorithm of a run, what its workers send to each other, and how many they are. */

import { z } from 'zod'
import { type AlgorithmConfig, type AlgorithmDefinition, algorithms, findAlgorithm, stepsPerRound } from '../../algorithms/index.ts'
import { isChanging, type TopologyName, topologyNames } from '../../topology/index.ts'
import { participationProblem, type Sampled } from '../../trainer/participation.ts'
import { compression } from './compression.ts'
import { type Setting, unlessAlgorithm } from './setting.ts'

export const DEFAULT_ALGORITHM = 'd-sum'
export const MAX_WORKERS = 128
const aggregationNames = ['all-gather', 'server', 'ring'] as const
const linkNames = ['webrtc', 'direct'] as const

// zod's types cannot be derived from the list of definitions. At run time this is the union over all algorithms.
const algorithmSchema = z.discriminatedUnion(
  'id',
  algorithms.map(({ id, hyperparameters }) => z.strictObject({ id: z.literal(id), ...hyperparameters.shape })) as unknown as [
    z.ZodObject<{ id: z.ZodLiteral<string> }>,
  ],
) as unknown as z.ZodType<AlgorithmConfig, AlgorithmConfig>

interface WithAlgorithm {
  algorithm: AlgorithmConfig
}

const definitionOf = ({ algorithm }: WithAlgorithm): Partial<AlgorithmDefinition> => findAlgorithm(algorithm) ?? {}

/** Titles of the algorithms for which this is set. */
export const titlesWith = (property: 'onStaleVectors' | 'takesOptimizer' | 'samplesWorkers'): string =>
  algorithms.flatMap((algorithm: Partial<AlgorithmDefinition>) => (algorithm[property] ? [algorithm.title] : [])).join(', ')

export const communication = {
  algorithm: {
    schema: algorithmSchema.prefault({ id: DEFAULT_ALGORITHM }).describe('Learning algorithm'),
    group: 'Communication',
    isBasic: true,
    wrong: (run: WithAlgorithm) => definitionOf(run).wrong?.(run.algorithm) ?? null,
  },
  ...compression,
  aggregation: {
    schema: z
      .enum(aggregationNames)
      .default('all-gather')
      .describe(
        'How global averages are computed: everyone sends to everyone, one worker is the parameter server, or a ring all-reduce (dense vectors only)',
      ),
    group: 'Communication',
    label: 'Global averages',
    whyIdle: unlessAlgorithm(({ partners }) => partners === 'everybody', 'computes no global averages'),
    idleValues: 'any',
  },
  float16: {
    schema: z.boolean().default(false).describe('Send dense vectors as 16-bit values instead of 32-bit: half the bytes, slightly rounded'),
    group: 'Communication',
    label: '16-bit values',
    whyIdle: unlessAlgorithm(({ partners }) => partners !== 'nobody', 'sends nothing'),
    idleValues: 'any',
  },
  maxStaleRounds: {
    schema: z
      .int()
      .min(0)
      .max(16)
      .default(0)
      .describe(
        'Asynchronous gossip with bounded staleness: how many rounds old a vector from a neighbor may be before gossip waits for a new one; 0 always waits, and is exact',
      ),
    group: 'Communication',
    label: 'Max. staleness',
    unit: 'rounds',
    whyIdle: unlessAlgorithm(({ onStaleVectors }) => onStaleVectors !== undefined, 'needs the vectors of all from the same round'),
    wrong: ({ maxStaleRounds, topology, ...run }: WithAlgorithm & { maxStaleRounds: number; topology: TopologyName }) => {
      const { title, onStaleVectors } = definitionOf(run)
      if (maxStaleRounds === 0 || (onStaleVectors && !isChanging(topology))) return null
      return onStaleVectors
        ? `allowed: 0 on ${topology}, where a worker has other neighbors in the next round`
        : `allowed: 0 with ${title}, which needs the vectors of all from the same round. Others may be late with: ${titlesWith('onStaleVectors')}`
    },
  },
  links: {
    schema: z
      .enum(linkNames)
      .default('webrtc')
      .describe('How tabs exchange vectors: over WebRTC, or directly between tabs of the same browser, which is much faster'),
    group: 'Communication',
    isAsked: (_, simulated) => !simulated,
  },
  dropRate: {
    schema: z
      .number()
      .min(0)
      .max(0.9)
      .default(0)
      .describe('Chance that a gossip message is lost for good; the receiver then uses its own vector instead'),
    group: 'Communication',
    label: 'Drop rate',
    whyIdle: unlessAlgorithm(
      ({ partners, compressors }) => partners === 'neighbors' && compressors === 0,
      'cannot do without what others send',
    ),
    wrong: ({ dropRate, ...run }: WithAlgorithm & { dropRate: number }) => {
      const { title, partners, compressors } = definitionOf(run)
      if (dropRate === 0 || (partners === 'neighbors' && compressors === 0)) return null
      const reason =
        partners === 'neighbors' ? 'keeps copies of its neighbors, which would be wrong from then on' : 'does not gossip with neighbors'
      return `allowed: 0 with ${title}, which ${reason}`
    },
  },
  topology: {
    schema: z
      .enum(topologyNames)
      .default('ring')
      .describe('Who gossips with whom; the last three change every round, and base-2 reaches the exact mean in a few of them'),
    group: 'Communication',
    whyIdle: unlessAlgorithm(({ partners }) => partners === 'neighbors', 'does not gossip'),
    idleValues: 'any',
    wrong: ({ topology, ...run }: WithAlgorithm & { topology: TopologyName }) => {
      const { title, topologies } = definitionOf(run)
      return topologies && !topologies.names.includes(topology)
        ? `${title} runs on: ${topologies.names.join(', ')}. ${topologies.reason}`
        : null
    },
  },
  participation: {
    schema: z
      .number()
      .positive()
      .max(1)
      .default(1)
      .describe(
        'Partial participation: share of the workers that takes part in each round, drawn from the seed. In federated algorithms, the others rest; in gossip, they train on alone',
      ),
    group: 'Communication',
    label: 'Participation',
    wrong: (run: Sampled & { topology: TopologyName; maxStaleRounds: number }) => participationProblem(run),
  },
  speedRatio: {
    schema: z
      .number()
      .min(1)
      .max(100)
      .default(1)
      .describe(
        'How many times as fast the fastest worker is as the slowest; who is how fast is drawn from the seed. In federated algorithms, the slower ones take fewer local steps in each round',
      ),
    group: 'Communication',
    label: 'Fastest to slowest worker',
    wrong: ({ speedRatio, ...run }: WithAlgorithm & { speedRatio: number }) => {
      if (speedRatio === 1) return null
      const { title, samplesWorkers } = definitionOf(run)
      if (!samplesWorkers)
        return `allowed: 1 with ${title}, whose workers all take the same number of steps. They may differ with: ${titlesWith('samplesWorkers')}`
      return stepsPerRound(run) > 1
        ? null
        : 'allowed: 1 with a single local step, which even the slowest worker takes. Or set algorithm.localSteps to 2 or more'
    },
  },
  workers: {
    schema: z.int().min(1).max(MAX_WORKERS).default(4).describe('Number of workers; in a room, one for each tab'),
    group: 'Workers',
    isBasic: true,
    isAsked: (_, simulated) => simulated,
    wrong: ({ workers, ...run }: WithAlgorithm & { workers: number }) => {
      const { title, maxWorkers } = definitionOf(run)
      return maxWorkers && workers > maxWorkers ? `${title} takes at most ${maxWorkers}` : null
    },
  },
} satisfies Record<string, Setting>
