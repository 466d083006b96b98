/*
 * The host is the tab that coordinates a run. Its *rules* are pure functions that decide how the
 * run's status changes. This file declares what they get and what they return. The *roster* lists
 * the workers that train now.
 */

import type { PeerId } from '../../../p2p/index.ts'
import type { RunStatus, WorkerReport } from '../plan.ts'
import type { SentSoFar } from '../sent-so-far.ts'
import type { Candidate } from '../workers.ts'

/** A worker in the roster, as the host sees it. */
export interface Member {
  id: PeerId
  name: string
  /** Its latest report on this run; null before the first. */
  report: WorkerReport | null
  /** The number of gradient steps that it has reported. */
  step: number
  /** The bytes that it has reported; absent before its first step. */
  sentBytes?: SentSoFar
  /** The time since it last showed progress. */
  silenceMs: number
}

/** What the host knows about its room at one moment. */
export interface Observation {
  hostId: PeerId
  /** The gradient steps of the host's own worker. */
  hostStep: number
  /** In rank order. */
  members: Member[]
  presentTabs: ReadonlySet<PeerId>
  /** Why tabs are gone, as sentences. */
  lossReasons: ReadonlyMap<PeerId, string>
  /** The reports on this run, also of tabs that are not in the roster. */
  reports: ReadonlyMap<PeerId, WorkerReport>
  /** What has happened since the host last asked for a checkpoint, or else since the first step. */
  sinceCheckpointRequest: { elapsedMs: number; steps: number }
  /** The tabs that could join the run. */
  candidates: readonly Candidate[]
  /** The name of the tab that is still sending the run's initial weights to the host. */
  weightsSenderName: string | null
  /**
   * If the sender of the weights has gone before all of them had arrived, a sentence that says why.
   */
  weightsSenderLoss: string | null
}

export type StatusChange = Partial<RunStatus>

/** A pure function that says what has to change in a run; null if nothing does. */
export type Rule = (status: RunStatus, observation: Observation) => StatusChange | null

const BASE_SILENCE_LIMIT_MS = 60_000
const SMALL_RUN_WORKERS = 8
const SILENCE_PER_FURTHER_WORKER_MS = 5_000

/** How long workers may show no progress while they prepare or pause. Many may share one CPU. */
export const computeSilenceLimitMs = (workerCount: number) =>
  BASE_SILENCE_LIMIT_MS +
  SILENCE_PER_FURTHER_WORKER_MS * Math.max(0, workerCount - SMALL_RUN_WORKERS)

export const formatWorkerCount = (count: number) =>
  count === 1 ? 'one worker' : `${count} workers`

export const formatNames = (tabs: readonly { name: string }[]) =>
  tabs.map(({ name }) => name).join(', ')
