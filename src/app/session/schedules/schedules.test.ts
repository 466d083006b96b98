// @module-tag long
/*
 * Deterministic simulation testing: whole runs on a virtual clock and a slow network, in which
 * tabs, the host, training threads, the signaling server and the browser fail at random moments.
 * Rooms, their election, coordinators, exchanges and the pages' storage code are real; the workers
 * compute nothing. `TABSWARM_SCHEDULES=10000` runs more schedules.
 */

import { expect, it, vi } from 'vitest'
import { freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { Schedule } from './schedule.fixture.ts'

const SCHEDULES = Number(process.env.TABSWARM_SCHEDULES ?? 100)
/** These rare schedules have each found a fault, so they always run. */
const RARE_SEEDS = [263, 663, 709]
const FAULTS_PER_SCHEDULE = 4
const MORE_THAN_30_DAYS_MS = 31 * 24 * 3_600_000

const world = freshWorld()
const firstSeeds = Array.from({ length: SCHEDULES }, (_, index) => index + 1)

it.each([...new Set([...RARE_SEEDS, ...firstSeeds])])(
  'a run ends, its counters never go back, and nothing stored is lost (seed %i)',
  async (seed) => {
    vi.setSystemTime(Date.UTC(2027, 0))
    const schedule = new Schedule(world, seed)
    await schedule.start()
    for (let count = 0; count < FAULTS_PER_SCHEDULE; count++) await schedule.injectFault()
    await schedule.waitForEnd()
    schedule.checkPages()

    const { audit, problems } = schedule
    const offer = await schedule.visitAgain()
    if (audit.isFinished && audit.storedStateCount > 0) problems.push('a finished run has states')
    if (audit.checkpointStep > 0 && audit.keptEvents.length > 0 && !offer)
      problems.push('nothing offers to continue from the checkpoint')
    if (offer) {
      vi.setSystemTime(Date.now() + MORE_THAN_30_DAYS_MS)
      if (!(await schedule.visitAgain())) problems.push('the offer is gone after 30 days')
    }
    expect([...new Set(problems)], schedule.history.join('; ')).toEqual([])
  },
)
