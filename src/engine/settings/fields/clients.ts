/*
 * Client sampling: many clients, of which a few take part in each round, as in federated learning
 * with phones. The run's workers play them.
 */

import { z } from 'zod'
import { dealtImages } from '../../modalities/index.ts'
import { batchSizeOf } from '../batch-sizes.ts'
import { MAX_WORKERS } from './communication.ts'
import type { Setting } from './setting.ts'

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
export const maxPlayers = ({ clientsPerRound }: Pick<Clients, 'clientsPerRound'>): number =>
  Math.min(MAX_WORKERS, clientsPerRound)

/**
 * What a run's length and its progress are counted in. With clients, each step is a whole round.
 */
export type StepOrRound = 'step' | 'round'
export const countedIn = (run: Pick<Clients, 'clients'>): StepOrRound =>
  hasClients(run) ? 'round' : 'step'

/** Number of rounds after which each client has learned from its images once, on average. */
export const roundsPerEpoch = ({ clients, clientsPerRound, localEpochs }: Clients): number =>
  clients / (clientsPerRound * localEpochs)

/** Number of images that a worker learns from in a step; with clients, in a round on average. */
export const imagesPerStep = (
  run: Clients & {
    workers: number
    batchSize: number
    batchSizes: string
    trainImages: number
    heldOutImages: number
  },
  worker: number,
): number =>
  hasClients(run) ? dealtImages(run) / roundsPerEpoch(run) / run.workers : batchSizeOf(run, worker)

export const clients = {
  clients: {
    schema: z.int().min(0).max(MAX_CLIENTS).default(0),
    help: 'Cross-device federated learning: number of clients among which the images are divided, such as phones, of which a few are sampled in each round. The workers simulate them; 0: every worker is a client itself',
  },
  clientsPerRound: {
    schema: z.int().min(1).max(MAX_CLIENTS).default(10),
    help: 'Client sampling: how many clients train in each round, drawn from the seed',
    label: 'Clients in a round',
  },
  candidates: {
    schema: z.int().min(0).max(MAX_CLIENTS).default(0),
    help: 'Clients that are asked for their loss in each round, of whom those with the highest learn (power of choice, Cho et al. 2020); 0: nobody is asked',
    label: 'Choose clients among',
  },
  localEpochs: {
    schema: z.int().min(1).max(MAX_LOCAL_EPOCHS).default(1),
    help: 'How many times a client goes through its images in a round',
    label: 'Local epochs',
  },
  clipClients: {
    schema: z.number().min(0).max(1e6).default(0),
    help: 'Clipping norm of a client’s update in a round: larger updates are scaled down to it, and those that are not finite do not count; 0: no limit, and one such client ends the run',
    label: 'Clipping norm of clients',
  },
  rounds: {
    schema: z.int().min(0).max(1_000_000).default(0),
    help: 'Number of rounds with clients; replaces the number of steps unless 0',
    isBasic: true,
  },
} satisfies Record<string, Setting>
