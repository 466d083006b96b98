/* Client sampling: many clients, of which a few take part in each round, as in federated learning with phones. The run's workers play them. */

import { z } from 'zod'
import { type AlgorithmConfig, findAlgorithm } from '../../algorithms/index.ts'
import { nounsOf, userDataOf, WHY_NO_CLIENTS } from '../../modalities/index.ts'
import { MAX_WORKERS, titlesWith } from './communication.ts'
import type { Chosen, Issue, Setting } from './setting.ts'

const MAX_CLIENTS = 100_000
const MAX_LOCAL_EPOCHS = 1_000

/** What decides who learns in each round. */
export interface Clients {
  clients: number
  clientsPerRound: number
  localEpochs: number
}

/** Whether a run has clients, which its workers play. */
export const hasClients = ({ clients }: Pick<Clients, 'clients'>): boolean => clients > 0

/** Most workers that have clients to play in each round. */
export const maxPlayers = ({ clientsPerRound }: Pick<Clients, 'clientsPerRound'>): number => Math.min(MAX_WORKERS, clientsPerRound)

/** What a run's length and its progress are counted in. With clients, each step is a whole round. */
export type StepOrRound = 'step' | 'round'
export const countedIn = (run: Pick<Clients, 'clients'>): StepOrRound => (hasClients(run) ? 'round' : 'step')

/** Number of rounds after which each client has learned from its images once, on average. */
export const roundsPerEpoch = ({ clients, clientsPerRound, localEpochs }: Clients): number => clients / (clientsPerRound * localEpochs)

/** Number of images that a worker learns from in a step; with clients, in a round on average. */
export const imagesPerStep = (run: Clients & { workers: number; batchSize: number; trainImages: number; heldOutImages: number }): number =>
  hasClients(run) ? (run.trainImages - run.heldOutImages) / roundsPerEpoch(run) / run.workers : run.batchSize

interface Run extends Clients {
  algorithm: AlgorithmConfig
  dataset: string
  trainImages: number
  heldOutImages: number
  participation: number
  speedRatio: number
  attack: string
  defence: string
  shift: string
  secret: string
}

/** What clients cannot be combined with, as the value that a run must have instead. */
const others = { participation: 1, speedRatio: 1, attack: 'none', defence: 'none', shift: 'none', secret: 'none' } as const

function clientIssues(run: Run): Issue[] {
  if (!hasClients(run)) return []
  const { clients, algorithm, dataset, trainImages, heldOutImages } = run
  const { title, samplesWorkers } = findAlgorithm(algorithm) ?? {}
  const images = trainImages - heldOutImages
  const found: (Issue | false)[] = [
    !samplesWorkers && {
      field: 'clients',
      message: `allowed: 0 with ${title}, which needs every worker in each round. Clients go with: ${titlesWith('samplesWorkers')}`,
    },
    userDataOf({ dataset }) !== undefined && {
      field: 'clients',
      message: `allowed with your own ${nounsOf(dataset).data}: 0; ${WHY_NO_CLIENTS}. To sample among workers, use --participation`,
    },
    !userDataOf({ dataset }) &&
      clients > images && { field: 'clients', message: `allowed: at most ${images}, the number of training images` },
    ...Object.entries(others).map(
      ([field, value]) => run[field as keyof typeof others] !== value && { field, message: `allowed: ${value} with clients` },
    ),
  ]
  return found.filter((issue) => issue !== false)
}

const withClients = (chosen: Chosen): boolean => Number(chosen('clients')) > 0
const unlessClients = (chosen: Chosen): string | null => (withClients(chosen) ? null : 'it is for runs with --clients')

export const clients = {
  clients: {
    schema: z
      .int()
      .min(0)
      .max(MAX_CLIENTS)
      .default(0)
      .describe(
        'Cross-device federated learning: number of clients among which the images are divided, such as phones, of which a few are sampled in each round. The workers simulate them; 0: every worker is a client itself',
      ),
    group: 'Workers',
    wrong: clientIssues,
  },
  clientsPerRound: {
    schema: z
      .int()
      .min(1)
      .max(MAX_CLIENTS)
      .default(10)
      .describe('Client sampling: how many clients train in each round, drawn from the seed'),
    group: 'Workers',
    label: 'Clients in a round',
    whyIdle: unlessClients,
    wrong: ({ clients, clientsPerRound }: Clients) =>
      clients > 0 && clientsPerRound > clients ? `allowed: at most ${clients}, the number of clients` : null,
  },
  candidates: {
    schema: z
      .int()
      .min(0)
      .max(MAX_CLIENTS)
      .default(0)
      .describe(
        'Clients that are asked for their loss in each round, of whom those with the highest learn (power of choice, Cho et al. 2020); 0: nobody is asked',
      ),
    group: 'Workers',
    label: 'Choose clients among',
    whyIdle: unlessClients,
    wrong: ({ clients, clientsPerRound, candidates, privacy }: Clients & { candidates: number; privacy: { id: string } }) => {
      if (clients === 0 || candidates === 0) return null
      if (candidates < clientsPerRound || candidates > clients)
        return `allowed: 0, or ${clientsPerRound} to ${clients}: at least as many as learn in a round, and at most all clients`
      return privacy.id === 'none'
        ? null
        : 'allowed with differential privacy: 0. Who is chosen would say something about the losses, which get no noise'
    },
  },
  localEpochs: {
    schema: z.int().min(1).max(MAX_LOCAL_EPOCHS).default(1).describe('How many times a client goes through its images in a round'),
    group: 'Workers',
    label: 'Local epochs',
    whyIdle: unlessClients,
  },
  clipClients: {
    schema: z
      .number()
      .min(0)
      .max(1e6)
      .default(0)
      .describe(
        'Clipping norm of a client’s update in a round: larger updates are scaled down to it, and those that are not finite do not count; 0: no limit, and one such client ends the run',
      ),
    group: 'Workers',
    label: 'Clipping norm of clients',
    whyIdle: (chosen) =>
      unlessClients(chosen) ?? (chosen('privacy.id') === 'noise' ? 'differential privacy has a limit of its own, --dp-clip-norm' : null),
    idleValues: ['0'],
    wrong: ({ clients, clipClients, privacy }: Clients & { clipClients: number; privacy: { id: string } }) =>
      clients > 0 && clipClients > 0 && privacy.id === 'noise'
        ? 'allowed with differential privacy: 0. Its own clip limits clients there'
        : null,
  },
  rounds: {
    schema: z.int().min(0).max(1_000_000).default(0).describe('Number of rounds with clients; replaces the number of steps unless 0'),
    group: 'Workers',
    isBasic: true,
    whyIdle: unlessClients,
    wrong: ({ clients, rounds }: Clients & { rounds: number }) =>
      clients === 0 && rounds > 0 ? 'allowed: 0 without clients. Take steps or epochs' : null,
  },
} satisfies Record<string, Setting>
