/*
 * The queue of a sweep's runs, in a PostgreSQL database that several machines can share. A machine
 * holds a lease on the runs that it takes, and renews it while it works. When a lease expires, the
 * runs return to the queue; a run's `losses` counts how often. A *job* is a run in the queue.
 */

import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import type { Db, PgBoss } from 'pg-boss'
import {
  CONFIG_VERSION,
  logIgnored,
  type RunConfig,
  readPastConfig,
  toStoredConfig,
} from '../../../../engine/index.ts'
import type { Database, Query } from './database.ts'
import { MOVE_OLD_JOBS_SQL, SET_OLD_JOBS_ASIDE_SQL } from './migrate-jobs.ts'

export interface Job {
  /** hash of the run's configuration */
  key: string
  config: RunConfig
}

export interface TakenJob extends Job {
  /** steps that other machines had done when they last reported */
  steps: number
}

export interface OfferedJob extends Job {
  /** Jobs with a lower number are taken first. */
  turn: number
}

/** How far a run is. */
export interface Progress {
  /** gradient steps that all workers have done */
  steps: number
  /** accuracy of the averaged model at the last evaluation */
  accuracy: number | null
  /** training time from the beginning of the run */
  seconds: number
  threads: number
}

/** How a run ended. */
export interface RunOutcome {
  status: 'finished' | 'failed'
  /** why it failed */
  message?: string
  /** Training diverged, so the run would fail again. */
  diverged?: boolean
}

export interface JobState extends Progress {
  /** host name of the machine that computes it; null while it waits */
  machine: string | null
  outcome: RunOutcome | null
}

export interface Machine {
  name: string
  threads: number
  runs: number
}

const QUEUE_NAME = 'runs'
const CLOSE_TIMEOUT_MS = 5_000
/**
 * A run whose machine was lost this often fails, because it is probably what crashes the machines.
 */
const MAX_MACHINE_LOSSES = 20

/*
 * pg-boss manages the queue. These tables hold the rest: machines, each with a lease that it renews
 * while it works; the progress of runs; and their files. The lock is for machines that start at the
 * same moment, so that only one creates the tables.
 */
const CREATE_TABLES_SQL = `
  begin;
  select pg_advisory_xact_lock(7462519);
  create schema if not exists tabswarm;
  create table if not exists tabswarm.machine (id uuid primary key, name text not null, threads int not null, lease timestamptz not null);
  create table if not exists tabswarm.run (
    id uuid primary key, machine uuid, ran_on text, steps int not null default 0, accuracy float8, seconds float8 not null default 0,
    threads int not null default 1, outcome jsonb);
  alter table tabswarm.run add column if not exists losses int not null default 0;
  create table if not exists tabswarm.file (
    run uuid not null, name text not null, part int not null, data bytea not null, saved timestamptz not null default now(),
    primary key (run, name, part));
  commit;`

export class SweepQueue {
  /** this machine's id */
  readonly machineId = randomUUID()

  private constructor(
    private readonly database: Database,
    private readonly boss: PgBoss,
    private readonly threads: number,
    private readonly leaseSeconds: number,
  ) {}

  /**
   * @param alone whether no other machine uses the database. Interrupted runs can then be taken at
   * once, without waiting for their lease to expire
   */
  static async open(
    database: Database,
    { threads, leaseSeconds, alone }: { threads: number; leaseSeconds: number; alone: boolean },
  ): Promise<SweepQueue> {
    const { PgBoss } = await import('pg-boss')
    // With `supervise`, pg-boss would treat a run of more than a day as lost.
    const boss = new PgBoss({
      db: toBossDatabase(database.query),
      schema: 'tabswarm_queue',
      supervise: false,
      schedule: false,
      registerInstance: false,
    })
    boss.on('error', logIgnored('sweep', 'the job queue'))
    await database.query(SET_OLD_JOBS_ASIDE_SQL)
    await boss.start()
    await boss.createQueue(QUEUE_NAME)
    await database.query(MOVE_OLD_JOBS_SQL)
    await database.query(CREATE_TABLES_SQL)
    if (alone) await database.query(`update tabswarm.machine set lease = '-infinity'`)
    const queue = new SweepQueue(database, boss, threads, leaseSeconds)
    await queue.renewLease(new Map())
    return queue
  }

  /** A machine that does not renew its lease for this long loses its runs. */
  get leaseMs(): number {
    return 1_000 * this.leaseSeconds
  }

  /** Adds jobs that are not in the queue yet. */
  async enqueue(jobs: readonly OfferedJob[]): Promise<void> {
    if (jobs.length === 0) return
    await this.boss.insert(
      QUEUE_NAME,
      jobs.map(({ key, config, turn }) => ({
        id: key,
        data: { config: toStoredConfig(config) },
        priority: -turn,
      })),
    )
  }

  /**
   * Removes the waiting runs that are not among these. Their progress stays, so they continue if
   * they are offered again.
   */
  async removeWaitingRunsExcept(keys: readonly string[]): Promise<void> {
    await this.database.query(
      `delete from tabswarm_queue.job where name = $1 and state < 'active' and id <> all($2::uuid[])`,
      [QUEUE_NAME, keys],
    )
  }

  /** Takes the next run from the queue for this machine; null if there is none. */
  takeNextJob(): Promise<TakenJob | null> {
    return this.database.transaction(async (query) => {
      const [job] = await this.boss.fetch<{ config: unknown }>(QUEUE_NAME, {
        db: toBossDatabase(query),
      })
      if (!job) return null
      const [{ steps }] = await query<{ steps: number }>(
        `insert into tabswarm.run (id, machine, ran_on) values ($1, $2, $3)
         on conflict (id) do update set machine = excluded.machine, ran_on = excluded.ran_on returning steps`,
        [job.id, this.machineId, hostname()],
      )
      return { key: toRunKey(job.id), config: readPastConfig(job.data.config), steps }
    })
  }

  /** Lists the jobs that an earlier release has added, whether they wait, are under way or are over. */
  async listJobsOfEarlierVersions(): Promise<Job[]> {
    const jobs = await this.database.query<{ id: string; config: unknown }>(
      `select id, data -> 'config' as config from tabswarm_queue.job
       where name = $1 and coalesce((data #>> '{config,version}')::int, 0) < $2`,
      [QUEUE_NAME, CONFIG_VERSION],
    )
    return jobs.map(({ id, config }) => ({ key: toRunKey(id), config: readPastConfig(config) }))
  }

  /**
   * Puts a job in the place of another, whose progress and files it gets. Does nothing if the queue
   * has that job already.
   */
  async replaceJob(replacedKey: string, { key, config }: Job): Promise<void> {
    await this.database.transaction(async (query) => {
      const replacedJobs = await query(
        `update tabswarm_queue.job set id = $3, data = $4 where name = $1 and id = $2
         and not exists (select from tabswarm_queue.job where name = $1 and id = $3) returning id`,
        [QUEUE_NAME, replacedKey, key, JSON.stringify({ config: toStoredConfig(config) })],
      )
      if (replacedJobs.length === 0) return
      await query('update tabswarm.file set run = $2 where run = $1', [replacedKey, key])
      // A machine that still computes the run loses it, because it knows only the replaced key.
      const [run] = await query<Pick<JobState, 'outcome'>>(
        'update tabswarm.run set id = $2, machine = null where id = $1 returning outcome',
        [replacedKey, key],
      )
      if (run && !run.outcome) await this.requeue(key, query)
    })
  }

  /** The number of runs that no machine is working on. */
  async countWaiting(): Promise<number> {
    const [{ count }] = await this.database.query<{ count: number }>(
      `select count(*)::int from tabswarm_queue.job where name = $1 and state < 'active'`,
      [QUEUE_NAME],
    )
    return count
  }

  /**
   * Renews this machine's lease, stores the progress of its runs, and frees the runs of machines
   * whose lease has expired. Resolves with the keys of runs that this machine has lost, because its
   * own lease had expired.
   */
  async renewLease(progressByRun: ReadonlyMap<string, Progress>): Promise<string[]> {
    const progress = [...progressByRun].map(([id, runProgress]) => ({ id, ...runProgress }))
    return this.database.transaction(async (query) => {
      await query(
        `insert into tabswarm.machine values ($1, $2, $3, now() + $4::float8 * interval '1 second')
         on conflict (id) do update set lease = excluded.lease`,
        [this.machineId, hostname(), this.threads, this.leaseSeconds],
      )
      const ownedRuns = await query<{ id: string }>(
        `update tabswarm.run set steps = now.steps, accuracy = now.accuracy, seconds = now.seconds, threads = now.threads
         from json_to_recordset($1) as now (id uuid, steps int, accuracy float8, seconds float8, threads int)
         where run.id = now.id and machine = $2 returning run.id`,
        [JSON.stringify(progress), this.machineId],
      )
      await this.requeueExpiredRuns(query)
      const ownedKeys = new Set(ownedRuns.map(({ id }) => toRunKey(id)))
      return [...progressByRun.keys()].filter((key) => !ownedKeys.has(key))
    })
  }

  /**
   * Requeues the runs of machines whose lease has expired, or fails those that were lost too often.
   */
  private async requeueExpiredRuns(query: Query): Promise<void> {
    const lostRuns = await query<{ id: string; losses: number }>(
      `update tabswarm.run set machine = null, losses = losses + 1
       where outcome is null and machine is not null and machine not in (select id from tabswarm.machine where lease >= now()) returning id, losses`,
    )
    await query(`delete from tabswarm.machine where lease < now() - interval '1 hour'`)
    for (const { id, losses } of lostRuns)
      if (losses <= MAX_MACHINE_LOSSES) await this.requeue(id, query)
      else {
        const outcome: RunOutcome = {
          status: 'failed',
          message: `the process that computed it was lost ${losses} times`,
        }
        await query('update tabswarm.run set outcome = $2 where id = $1', [
          id,
          JSON.stringify(outcome),
        ])
        await this.boss.complete(QUEUE_NAME, id, {}, { db: toBossDatabase(query) })
      }
  }

  /**
   * Puts a run back into the queue. This does not use pg-boss's retries, because their number is
   * limited, and a run may be stopped and continued often.
   */
  private async requeue(id: string, query: Query): Promise<void> {
    await this.boss.cancel(QUEUE_NAME, id, { db: toBossDatabase(query) })
    await this.boss.resume(QUEUE_NAME, id, { db: toBossDatabase(query) })
  }

  /** Stores how a run ended. Resolves with false if another machine has taken it over. */
  endRun(key: string, progress: Progress, outcome: RunOutcome): Promise<boolean> {
    return this.database.transaction(async (query) => {
      const ownedRuns = await query(
        `update tabswarm.run set steps = $3, accuracy = $4, seconds = $5, threads = $6, outcome = $7 where id = $1 and machine = $2 returning id`,
        [
          key,
          this.machineId,
          progress.steps,
          progress.accuracy,
          progress.seconds,
          progress.threads,
          JSON.stringify(outcome),
        ],
      )
      if (ownedRuns.length > 0)
        await this.boss.complete(QUEUE_NAME, key, {}, { db: toBossDatabase(query) })
      return ownedRuns.length > 0
    })
  }

  /** Puts a stopped run back into the queue, so that any machine can continue it. */
  async returnToQueue(key: string): Promise<void> {
    await this.database.transaction(async (query) => {
      const ownedRuns = await query(
        'update tabswarm.run set machine = null where id = $1 and machine = $2 returning id',
        [key, this.machineId],
      )
      if (ownedRuns.length > 0) await this.requeue(key, query)
    })
  }

  /** Removes runs from the queue, with their progress and files. */
  async removeRuns(keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return
    await this.database.transaction(async (query) => {
      await this.boss.deleteJob(QUEUE_NAME, [...keys], { db: toBossDatabase(query) })
      await query('delete from tabswarm.run where id = any($1::uuid[])', [keys])
      await query('delete from tabswarm.file where run = any($1::uuid[])', [keys])
    })
  }

  /** The states of all runs that a machine works on or that are over, by key. */
  async readStates(): Promise<Map<string, JobState>> {
    const rows = await this.database.query<JobState & { id: string }>(
      `select run.id, ran_on as machine, steps, accuracy, seconds, threads, outcome
       from tabswarm.run where machine is not null or outcome is not null`,
    )
    return new Map(rows.map(({ id, ...state }) => [toRunKey(id), state]))
  }

  /** All machines whose lease is valid. */
  listMachines(): Promise<Machine[]> {
    return this.database.query<Machine>(
      `select name, threads, (select count(*)::int from tabswarm.run where run.machine = machine.id and outcome is null) as runs
       from tabswarm.machine where lease > now() order by name`,
    )
  }

  /**
   * Gives up this machine's lease, so that others can take its runs at once, and closes the
   * database.
   */
  async close(): Promise<void> {
    const deregistration = this.database.query('delete from tabswarm.machine where id = $1', [
      this.machineId,
    ])
    // The process must not wait long for a server that cannot be reached.
    await Promise.race([deregistration, setTimeout(CLOSE_TIMEOUT_MS, null, { ref: false })])
    await this.boss.stop({ graceful: false })
    await this.database.close()
  }
}

/** A run's key is stored as a UUID, which PostgreSQL returns with dashes. */
const toRunKey = (id: string) => id.replaceAll('-', '')

const toBossDatabase = (query: Query): Db => ({
  executeSql: async (text, values) => ({ rows: await query(text, values) }),
})
