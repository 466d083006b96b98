// @module-tag long
/*
 * Deterministic simulation testing: whole runs on a virtual clock and a slow network, in which
 * tabs, the host, training threads, the signaling server and the browser fail at random moments.
 * In a second kind of schedule, the user also stops, continues, renames, deletes and restores the
 * run, and the storage fills up. Rooms, their election, coordinators, exchanges and the pages'
 * storage code are real; the workers compute nothing. `TABSWARM_SCHEDULES=10000` runs more schedules.
 */

import { expect, it, vi } from 'vitest'
import { freshWorld } from '../../../cluster/coordinator/coordinator-world.fixture.ts'
import { Schedule } from './schedule.fixture.ts'

const SCHEDULES = Number(process.env.TABSWARM_SCHEDULES ?? 50)
const STORAGE_SCHEDULES = Number(process.env.TABSWARM_SCHEDULES ?? 25)
/** These rare schedules have each found a fault, so they always run. */
const RARE_SEEDS = [263, 663, 709]
const RARE_STORAGE_SEEDS = [30]
const FAULTS_PER_SCHEDULE = 4
const STORAGE_FAULTS_IN_A_ROW = 4
const MORE_THAN_30_DAYS_MS = 31 * 24 * 3_600_000

const world = freshWorld()
const listSeeds = (count: number) => Array.from({ length: count }, (_, index) => index + 1)

async function startSchedule(seed: number): Promise<Schedule> {
  vi.setSystemTime(Date.UTC(2027, 0))
  const schedule = new Schedule(world, seed)
  await schedule.start()
  return schedule
}

/** Closes the browser, visits the page again, and returns all problems of the schedule. */
async function listProblems(schedule: Schedule): Promise<string[]> {
  const { audit, problems } = schedule
  schedule.checkPages()
  const offer = await schedule.visitAgain()
  if (audit.hasReplacedStates) problems.push('a run with a model has states')
  if (audit.hasStatesWithoutRun && !schedule.wasQuotaFull) problems.push('a checkpoint has no run')
  const canContinue = audit.checkpointStep > 0 && !audit.hasStatesWithoutRun && !audit.hasModel
  if (canContinue && !offer) problems.push('nothing offers to continue from the checkpoint')
  if (offer) {
    vi.setSystemTime(Date.now() + MORE_THAN_30_DAYS_MS)
    if (!(await schedule.visitAgain())) problems.push('the offer is gone after 30 days')
  }
  return [...new Set(problems)]
}

it.each([...new Set([...RARE_SEEDS, ...listSeeds(SCHEDULES)])])(
  'a run ends, its counters never go back, and nothing stored is lost (seed %i)',
  async (seed) => {
    const schedule = await startSchedule(seed)
    for (let count = 0; count < FAULTS_PER_SCHEDULE; count++) await schedule.injectFault()
    await schedule.waitForEnd()
    expect(await listProblems(schedule), schedule.history.join('; ')).toEqual([])
  },
)

it.each([...new Set([...RARE_STORAGE_SEEDS, ...listSeeds(STORAGE_SCHEDULES)])])(
  'a run stays whole through Stop, rename, delete, restore and a full quota (seed %i)',
  async (seed) => {
    const schedule = await startSchedule(seed)
    const injectStorageFaults = async () => {
      for (let count = 0; count < STORAGE_FAULTS_IN_A_ROW; count++)
        await schedule.injectStorageFault()
    }
    await injectStorageFaults()
    await schedule.injectFault()
    await injectStorageFaults()
    await schedule.injectFault()
    await schedule.waitForEnd()
    await injectStorageFaults()
    await schedule.undoStorageFaults()
    await schedule.waitForEnd()
    const { secondTab, audit, problems } = schedule
    const listedNames = await secondTab.listNames()
    if (`${listedNames.sort()}` !== `${audit.records.map(({ name }) => name).sort()}`)
      problems.push('the second tab does not list what is stored')
    secondTab.close()
    expect(await listProblems(schedule), schedule.history.join('; ')).toEqual([])
  },
)
