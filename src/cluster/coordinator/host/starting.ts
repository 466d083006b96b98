/*
 * The host's decision on a request to start a run: which tabs train in it, and whether it can start
 * at all. A tab's `about` is what it publishes about itself.
 */

import {
  ConfigError,
  type DataChoice,
  findUserData,
  getModality,
  parseRunConfig,
  type RunConfig,
} from '../../../engine/index.ts'
import type { PeerId } from '../../../p2p/index.ts'
import {
  type About,
  type Assignment,
  type Continuation,
  declinesRun,
  type RunStatus,
} from '../plan.ts'
import { listTrainingTabs } from '../workers.ts'
import { assignWorkers } from './continuing.ts'
import { formatWorkerCount } from './observation.ts'
import { requestSpeedMeasurement } from './stragglers.ts'

/** Where the workers of a new run get their first state. */
export type RunOrigin =
  | { type: 'seed'; evaluatesAtStart?: boolean }
  /** `joinedCount` of its workers have joined the run after its start. */
  | { type: 'checkpoint'; workerCount: number; joinedCount: number }
  /** The tab that asks for the run has the initial weights, and sends them to the others. */
  | { type: 'importedWeights' }
  | Continuation

export interface StartRequest {
  runId: string
  /** Not validated yet. Its `workers` is replaced by the number of tabs that begin the run. */
  settings: DataChoice & { workers?: unknown }
  origin: RunOrigin
  requesterId: PeerId
  /** The order of the tabs, and which of them sit out. */
  assignment: Assignment
  tabs: {
    id: PeerId
    name: string
    about: About
    isHost: boolean
    isConnected: boolean
    hasData: boolean
  }[]
}

type Refusal = { refusal: string }

const firstStatus = {
  /** No tab is invited to join yet, and none was refused. */
  coming: [],
  refused: [],
  phase: 'preparing',
  /** No pause is planned. */
  until: null,
  saving: false,
  message: '',
  facts: null,
} satisfies Partial<RunStatus>

export function createRun(request: StartRequest): { status: RunStatus } | Refusal {
  const { runId, settings, origin, requesterId, tabs } = request
  const workerChoice = chooseWorkers(request)
  if ('refusal' in workerChoice) return workerChoice
  if (origin.type === 'continue') {
    const browser = tabs.find(({ id }) => id === requesterId)?.about.browser ?? null
    const { run, config } = origin
    const assigned = assignWorkers(origin, workerChoice.tabs, browser)
    if (assigned.roster.members.length === 0) return { refusal: 'The checkpoint has no worker.' }
    return { status: { ...firstStatus, ...assigned, run, config, restored: config.parent !== '' } }
  }
  const workers = workerChoice.tabs.map(({ id, name }) => ({ id, name }))
  if (origin.type === 'checkpoint' && origin.workerCount !== workers.length) {
    const problem = `The checkpoint has ${formatWorkerCount(origin.workerCount)}, and ${workers.length} of the tabs here would train.`
    const alternative =
      origin.joinedCount > 0 ? '' : ', or choose “Simulated here” to go on in this tab alone'
    return { refusal: `${problem} Let as many take part${alternative}.` }
  }
  // The shards follow from `config.workers`, which therefore leaves out workers that have joined.
  const joinedCount = origin.type === 'checkpoint' ? origin.joinedCount : 0
  let config: RunConfig
  try {
    config = parseRunConfig({ ...settings, workers: workers.length - joinedCount })
  } catch (error) {
    if (error instanceof ConfigError) return { refusal: error.message }
    throw error
  }
  // More tabs may have data by now than the requester has planned for, and each needs a batch.
  if (origin.type === 'seed' && findUserData(config) && workers.length > Number(settings.workers))
    config = {
      ...config,
      trainImages: Math.max(config.trainImages, config.workers * config.batchSize),
    }
  const status: RunStatus = {
    ...firstStatus,
    run: runId,
    config,
    workers,
    roster: { number: 1, members: workers.map(({ id }) => id) },
    restored: origin.type !== 'seed',
  }
  if (origin.type === 'importedWeights') status.weightsFrom = requesterId
  if (origin.type === 'seed' && origin.evaluatesAtStart) status.evaluatesAtStart = true
  return { status: requestSpeedMeasurement(status, tabs) }
}

function chooseWorkers({
  settings,
  requesterId,
  assignment,
  tabs,
}: StartRequest): Pick<StartRequest, 'tabs'> | Refusal {
  const host = tabs.find(({ isHost }) => isHost)
  if (host?.about.busy)
    return {
      refusal: `${host.name}, the host of this room, is busy with simulated workers. Stop them there, or wait until they are done.`,
    }

  const willingTabs = tabs.filter(
    ({ id, about }) => id === requesterId || !declinesRun(about, settings.dataset),
  )
  if (host && !willingTabs.includes(host))
    return {
      refusal: `${host.name}, the host of this room, is doing something else. Choose “Simulated here”, or leave the room.`,
    }

  const freeTabs = willingTabs.filter(
    ({ isConnected, about, hasData }) => isConnected && !about.busy && hasData,
  )
  if (freeTabs.length === 0 && host && !host.hasData)
    return {
      refusal: `To train, one tab needs ${getModality(settings).userData.requirement}, or choose another data set.`,
    }

  const trainingTabs = listTrainingTabs(freeTabs, assignment)
  if (trainingTabs.length === 0)
    return {
      refusal:
        'Nobody would train: every tab sits out the next run, or is busy. Let one of them take part.',
    }
  return { tabs: trainingTabs }
}
