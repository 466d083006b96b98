/*
 * Holds a run to the terms of this tab's data. It stands between the host and the training thread,
 * and believes only what that thread was given: a host can rewrite a run's status at any time.
 */

import { z } from 'zod'
import {
  findDpSgd,
  findUserData,
  hasFormerSplit,
  hasSecureAggregation,
  type MetricEvent,
  parseTableLayout,
  type RunConfig,
} from '../../engine/index.ts'
import type { PeerId, Room, TabStorage } from '../../p2p/index.ts'
import type { DataIdentity, OwnTerms } from './own-terms.ts'
import type { Breach, Release } from './terms.ts'

const STORAGE_KEY = 'tabswarm-run-budget'

/**
 * What a run has been charged, so that a worker that returns after a reload does not pay twice.
 * `epoch` is the number of passes over the shard that it has reported. `pausedAt` is its step
 * while it is known to have sent nothing beyond that.
 */
const chargeSchema = z.object({
  run: z.string(),
  rho: z.number(),
  epoch: z.number(),
  pausedAt: z.number().nullish(),
})

/** The run that the training thread has. */
interface GuardedRun {
  id: string
  config: RunConfig
  /** The tabs with which the thread exchanges vectors. */
  members: readonly PeerId[]
  /** The data that the thread was given. */
  data: DataIdentity | undefined
  /** The tabs that were in the room when the run began. */
  watchers: readonly PeerId[]
  /** A returning worker may be made to repeat a batch before that shows in its metrics. */
  minPasses: number
  /** Null until the thread has loaded its shard. */
  batchesPerPass: number | null
  isTraining: boolean
  /**
   * Set if another device has sent the worker's position in its batches or the fingerprint of its
   * examples. It could make the worker repeat batches, or test a guess about the data.
   */
  hasForeignState?: boolean
}

export class RunGuard {
  private run: GuardedRun | null = null
  private charge: z.output<typeof chargeSchema>

  constructor(
    private readonly room: Room,
    private readonly terms: OwnTerms,
    private readonly storage?: TabStorage,
  ) {
    const storedCharge = storage?.getItem(STORAGE_KEY)
    this.charge = storedCharge
      ? chargeSchema.parse(JSON.parse(storedCharge))
      : { run: '', rho: 0, epoch: 0 }
  }

  /** Unless the worker `joins` a run under way or `continues` a stored one, it begins anew. */
  prepare(
    id: string,
    config: RunConfig,
    members: readonly PeerId[],
    { joins, continues }: { joins?: boolean; continues?: boolean },
  ): void {
    const kind = findUserData(config)?.presenceField
    if (!(joins || continues) || this.charge.run !== id) this.charge = { run: id, rho: 0, epoch: 0 }
    const minPasses = continues ? 1 : Math.ceil(this.charge.epoch) + 1
    this.run = {
      id,
      config,
      members,
      data: kind && this.terms.getData(kind),
      watchers: joins ? [] : this.room.getState().tabs.map((tab) => tab.id),
      minPasses,
      batchesPerPass: null,
      isTraining: false,
    }
  }

  update(
    changes: Partial<
      Pick<GuardedRun, 'members' | 'batchesPerPass' | 'isTraining' | 'hasForeignState'>
    >,
  ): void {
    this.run &&= { ...this.run, ...changes }
  }

  /** A worker that is made to repeat steps uses its examples again, so the run is charged anew. */
  recordSteps(events: readonly MetricEvent[]): void {
    if (!this.run || !findDpSgd(this.run.config)) return
    for (const event of events) {
      if (event.type !== 'step') continue
      if (event.epoch <= this.charge.epoch) this.charge.rho = 0
      this.charge.epoch = event.epoch
    }
    this.storeCharge()
  }

  /** @param step null when the worker is told to go on */
  recordPause(step: number | null): void {
    if (!this.run || !findDpSgd(this.run.config)) return
    this.charge.pausedAt = step
    this.storeCharge()
  }

  /** A run stays paid for only if its worker goes on from the very step at which it has paused. */
  recordRestore(step: number | null): void {
    if (step !== null && step === this.charge.pausedAt) return
    this.charge = { run: this.charge.run, rho: 0, epoch: 0 }
  }

  /** Returns the term that the run breaks as it is now, or null. A run that trains is charged. */
  review(): Breach | null {
    const { run } = this
    return run && this.admit(run, this.describeRelease(run))
  }

  /**
   * Returns the term that forbids giving the model of a finished run to these tabs, or null. A run
   * that no other device has seen so far is charged now, with the statistics of its table.
   */
  reviewModel(runId: string, recipients: readonly PeerId[]): Breach | null {
    const { run } = this
    if (run?.id !== runId) return null
    const release = this.describeRelease(run)
    const statisticsRho = parseTableLayout(run.config.table)?.noise?.rho ?? 0
    return this.admit(run, {
      ...release,
      reachesOtherDevices: true,
      devices: this.terms.devices.list(recipients),
      rho: release.rho + (this.charge.rho === 0 ? statisticsRho : 0),
    })
  }

  private admit(run: GuardedRun, release: Release): Breach | null {
    const { terms } = this
    const kind = findUserData(run.config)?.presenceField
    if (!kind) return null
    const breach = terms.admit(kind, release, run.id, run.data)
    if (breach || !run.isTraining) return breach
    const cost = terms.findCost(kind, release)
    if (cost === 0) return null
    this.charge.rho += cost
    terms.spend(kind, cost, run.data)
    this.storeCharge()
    return null
  }

  /**
   * Whether the host may have this worker's state, which holds its model without masks and its
   * residuals without all of the noise.
   */
  get maySendState(): boolean {
    return this.run?.config.privacy.id === 'none' && this.review() === null
  }

  private describeRelease(run: GuardedRun): Release {
    const { devices } = this.terms
    // The host gets the worker's metrics, whether it trains or not.
    const { hostId, tabs } = this.room.getState()
    const audience = hostId === null ? run.members : [...run.members, hostId]
    const presentWatchers = run.watchers.filter((id) => tabs.some((tab) => tab.id === id))
    return {
      reachesOtherDevices: devices.includeOthers([...audience, ...run.watchers]),
      devices: devices.list([...audience, ...presentWatchers]),
      maskedDevices: hasSecureAggregation(run.config) ? devices.count(run.members) : 0,
      rho: this.computeUnchargedRho(run),
    }
  }

  private computeUnchargedRho({
    config,
    batchesPerPass,
    minPasses,
    hasForeignState,
  }: GuardedRun): number {
    const { noiseMultiplier } = findDpSgd(config) ?? {}
    // In the split of an earlier release, one example decided which others were trained on.
    if (!noiseMultiplier || hasFormerSplit(config) || hasForeignState)
      return Number.POSITIVE_INFINITY
    // With DP, a worker sends nothing while it prepares.
    if (batchesPerPass === null) return 0
    const passes = Math.ceil(Math.max(config.steps / batchesPerPass, this.charge.epoch, minPasses))
    return Math.max(0, passes / (2 * noiseMultiplier * noiseMultiplier) - this.charge.rho)
  }

  private storeCharge(): void {
    this.storage?.setItem(STORAGE_KEY, JSON.stringify(this.charge))
  }
}
