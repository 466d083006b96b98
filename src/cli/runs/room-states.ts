/*
 * Reads the states of a room's workers for a checkpoint. The *members* are the tabs or headless
 * workers of this process. Others may have joined the run from elsewhere.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { SimulatedWorkerState } from '../../cluster/index.ts'
import { getDataTraits, getErrorMessage, logIgnored, type RunConfig } from '../../engine/index.ts'
import { CheckpointSkipped } from './results.ts'

/** How long a worker may take to report its state. */
const STATE_TIMEOUT_MS = 60_000

/** Its worker's state goes straight to this process, and so may have any size. */
export interface RoomMember {
  hasWorker(worker: number): boolean | Promise<boolean>
  /** Returns the state of this member's worker. */
  saveOwn(): Promise<SimulatedWorkerState | null>
  restoreOwn(worker: SimulatedWorkerState): unknown
}

export interface RoomWorkers {
  listMembers(): RoomMember[]
  /** Has the host collect the states of all workers through the room, during a pause. */
  saveThroughRoom(): Promise<SimulatedWorkerState[]>
}

export async function findMemberWithWorker(
  room: RoomWorkers,
  worker: number,
): Promise<RoomMember | null> {
  for (const member of room.listMembers()) if (await member.hasWorker(worker)) return member
  return null
}

/**
 * Yields the state of each worker. The states fit together only if none is missing, because
 * trackers and residuals hold a share of every worker.
 * @param workerCount the number of workers that train now
 * @throws CheckpointSkipped, so that the previous checkpoint is kept
 */
export async function* collectWorkerStates(
  room: RoomWorkers,
  config: RunConfig,
  workerCount: number,
): AsyncGenerator<SimulatedWorkerState> {
  if (workerCount < config.workers) throw createSkip('a worker is away')
  const members: RoomMember[] = []
  for (let rank = 0; rank < workerCount; rank++) {
    const member = await findMemberWithWorker(room, rank)
    if (member) members.push(member)
  }
  const hasOnlyMembers = members.length === workerCount
  if (!getDataTraits(config).isLoadable && (workerCount > config.workers || !hasOnlyMembers))
    throw createSkip('a worker is away, or has joined with data that this command does not have')
  const states = hasOnlyMembers
    ? readMembers(members)
    : await waitForStates('the workers that have joined', room.saveThroughRoom())
  let start: SimulatedWorkerState['start']
  for await (const state of states) {
    // A worker that joins a run from a model file never gets that model.
    start ??= state.start
    yield { ...state, ...(start && { start }) }
  }
}

/** Returns the states by rank, with holes for the workers that have left. */
export async function readRemainingStates(room: RoomWorkers, rankCount: number) {
  const states: (SimulatedWorkerState | undefined)[] = []
  for (let rank = 0; rank < rankCount; rank++) {
    const state = await findMemberWithWorker(room, rank)
      .then((member) => member?.saveOwn())
      .catch(logIgnored('run', 'reading a worker whose tab is closing', null))
    states.push(state ?? undefined)
  }
  return states
}

async function* readMembers(members: RoomMember[]): AsyncGenerator<SimulatedWorkerState> {
  let commonStepCount: number | undefined
  for (const [rank, member] of members.entries()) {
    const state = await waitForStates(`worker ${rank}`, member.saveOwn())
    commonStepCount ??= state?.steps
    if (!state || state.steps !== commonStepCount) throw createSkip(`worker ${rank} is away`)
    yield state
  }
}

function waitForStates<States>(whose: string, reading: Promise<States>): Promise<States> {
  const timeout = sleep(STATE_TIMEOUT_MS, null, { ref: false }).then(() => {
    throw new Error('no answer')
  })
  return Promise.race([reading, timeout]).catch((error) => {
    throw createSkip(`${whose} could not be read (${getErrorMessage(error).split('\n')[0]})`)
  })
}

const createSkip = (reason: string) =>
  new CheckpointSkipped(`no checkpoint was written, because ${reason}; an earlier one stays`)
