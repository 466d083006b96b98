/*
 * The settings of client sampling, as in cross-device federated learning: there are many clients,
 * of which a few take part in each round. The run's workers simulate them.
 */

import { z } from 'zod'
import { countAssignedExamples } from '../../modalities/index.ts'
import { getWorkerBatchSize } from '../batch-sizes.ts'
import { MAX_WORKERS } from './communication.ts'
import type { Setting } from './setting.ts'

const MAX_CLIENTS = 100_000
const MAX_LOCAL_EPOCHS = 1_000

export interface ClientSampling {
  clients: number
  clientsPerRound: number
  localEpochs: number
}

/** Whether a run samples clients. */
export const usesClientSampling = ({ clients }: Pick<ClientSampling, 'clients'>): boolean =>
  clients > 0

/** Returns the largest number of workers that each have a client to simulate in every round. */
export const getMaxWorkersForClients = ({
  clientsPerRound,
}: Pick<ClientSampling, 'clientsPerRound'>): number => Math.min(MAX_WORKERS, clientsPerRound)

/** The unit of a run's length and progress. With client sampling, each step is a whole round. */
export type StepOrRound = 'step' | 'round'
export const getProgressUnit = (run: Pick<ClientSampling, 'clients'>): StepOrRound =>
  usesClientSampling(run) ? 'round' : 'step'

/** Returns the number of rounds in which each client goes through its images once, on average. */
export const countRoundsPerEpoch = ({
  clients,
  clientsPerRound,
  localEpochs,
}: ClientSampling): number => clients / (clientsPerRound * localEpochs)

/**
 * Returns the number of images that a worker trains on in a step; with clients, the mean for a
 * round.
 */
export const countImagesPerStep = (
  run: ClientSampling & {
    workers: number
    batchSize: number
    batchSizes: string
    trainImages: number
    heldOutImages: number
  },
  worker: number,
): number =>
  usesClientSampling(run)
    ? countAssignedExamples(run) / countRoundsPerEpoch(run) / run.workers
    : getWorkerBatchSize(run, worker)

export const clientSettings = {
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
  clientClipNorm: {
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
