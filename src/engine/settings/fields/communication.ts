/*
 * The settings for a run's algorithm, for what its workers send to each other, and for their
 * number.
 */

import { z } from 'zod'
import { type AlgorithmConfig, algorithms } from '../../algorithms/index.ts'
import { topologyNames } from '../../topology/graphs.ts'
import { readGraph } from '../../topology/own-graph.ts'
import { compressionSettings } from './compression.ts'
import { createFileContentSchema, type Setting } from './setting.ts'

const DEFAULT_ALGORITHM = 'd-sum'
export const MAX_WORKERS = 128
const aggregationNames = ['all-gather', 'server', 'ring'] as const
const linkNames = ['webrtc', 'direct'] as const

// zod's types cannot be derived from the list of definitions. At run time this is the union over
// all algorithms.
const algorithmSchema = z.discriminatedUnion(
  'id',
  algorithms.map(({ id, hyperparameters }) =>
    z.strictObject({ id: z.literal(id), ...hyperparameters.shape }),
  ) as unknown as [z.ZodObject<{ id: z.ZodLiteral<string> }>],
) as unknown as z.ZodType<AlgorithmConfig, AlgorithmConfig>

export const communicationSettings = {
  algorithm: {
    schema: algorithmSchema.prefault({ id: DEFAULT_ALGORITHM }),
    help: 'Learning algorithm',
    isBasic: true,
    isFreeInLeaderboard: true,
  },
  ...compressionSettings,
  aggregation: {
    schema: z.enum(aggregationNames).default('all-gather'),
    help: 'How global averages are computed: everyone sends to everyone, one worker is the parameter server, or a ring all-reduce (dense vectors only). A budget of megabytes takes the one that buys the most steps',
    label: 'Global averages',
    isFreeInLeaderboard: true,
  },
  float16: {
    schema: z.boolean().default(false),
    help: 'Send dense vectors as 16-bit values instead of 32-bit: half the bytes, slightly rounded',
    label: '16-bit values',
    synonyms: 'fp16 half precision',
    isFreeInLeaderboard: true,
  },
  maxStaleness: {
    schema: z.int().min(0).max(16).default(0),
    help: 'Asynchronous gossip with bounded staleness: how many rounds old a vector from a neighbor may be before gossip waits for a new one; 0 always waits, and is exact',
    label: 'Max. staleness',
    unit: 'rounds',
  },
  links: {
    schema: z.enum(linkNames).default('webrtc'),
    help: 'How tabs exchange vectors: over WebRTC, or directly between tabs of the same browser, which is much faster',
    isFreeInLeaderboard: true,
  },
  dropRate: {
    schema: z.number().min(0).max(0.9).default(0),
    help: 'Chance that a gossip message is lost for good; the receiver then uses its own vector instead',
    label: 'Drop rate',
    synonyms: 'packet loss',
  },
  topology: {
    schema: z.enum([...topologyNames, 'own-graph']).default('ring'),
    help: 'Who gossips with whom; kautz mixes fast with three neighbors for any number of workers; one-peer-exponential, random-matching and base-2 change every round, and base-2 reaches the exact mean in a few of them. As a flag, also a file with an edge list or a mixing matrix',
    isBasic: true,
    synonyms: 'graph network mixing matrix',
    isFreeInLeaderboard: true,
  },
  graph: {
    schema: createFileContentSchema(readGraph),
    help: 'The graph of the topology own-graph, with a node for each worker: edges such as 0 1;1 2, which get Metropolis weights, or the rows of a doubly stochastic mixing matrix. Semicolons or line ends separate them',
    isBasic: true,
  },
  gossipMomentum: {
    schema: z.number().min(0).max(0.9).default(0),
    help: 'Accelerated gossip: each round repeats this share of the last one’s change, which sends nothing more. It helps on large sparse graphs, where (1 - sqrt(spectral gap))^2 mixes fastest',
    synonyms: 'heavy ball Chebyshev acceleration',
    isFreeInLeaderboard: true,
  },
  participation: {
    schema: z.number().positive().max(1).default(1),
    help: 'Partial participation: share of the workers that takes part in each round, drawn from the seed. In federated algorithms, the others rest; in gossip, they train on alone',
    label: 'Participation',
  },
  speedRatio: {
    schema: z.number().min(1).max(100).default(1),
    help: 'How many times as fast the fastest worker is as the slowest; who is how fast is drawn from the seed. In federated algorithms, the slower ones take fewer local steps in each round',
    label: 'Fastest to slowest worker',
  },
  removeWorkerAt: {
    schema: z.int().min(0).max(1_000_000).meta({ period: 'steps' }).default(0),
    help: 'Fault injection: the last worker leaves for good after the round that has this step, and the others go on. Unlike a closed tab, this can be repeated bitwise; 0: nobody leaves',
    label: 'Remove a worker at',
    unit: 'steps',
    synonyms: 'dropout churn failure crash',
  },
  workers: {
    schema: z.int().min(1).max(MAX_WORKERS).default(4),
    help: 'Number of workers; in a room, one for each tab',
    group: 'Workers',
    isBasic: true,
    synonyms: 'nodes peers',
  },
} satisfies Record<string, Setting>
