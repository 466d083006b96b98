// @module-tag long

import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parseRunConfig, toStoredConfig } from '../../../../engine/index.ts'
import { planSweep } from '../../sweep/plan.ts'
import { readSweep } from '../../sweep/read-sweep.ts'
import { type Database, openEmbedded } from './database.ts'
import { migrateQueue } from './migrate-folder.ts'
import { SweepQueue } from './queue.ts'

const key = randomBytes(16).toString('hex')
let folder: string
let database: Database

beforeEach(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-queue-'))
  database = await openEmbedded(path.join(folder, 'queue'))
})
afterEach(async () => {
  await database.close()
  await rm(folder, { recursive: true, force: true })
})

it('gives a run up after 21 lost machines, however often it was stopped', async () => {
  const queue = await SweepQueue.open(database, { threads: 1, leaseSeconds: 60, alone: true })
  const other = await SweepQueue.open(database, { threads: 1, leaseSeconds: 60, alone: false })
  await queue.enqueue([{ key, config: parseRunConfig({ workers: 1 }), turn: 1 }])
  const stop = async () => {
    expect((await queue.takeNextJob())?.key).toBe(key)
    await queue.returnToQueue(key)
  }
  const lose = async () => {
    expect((await queue.takeNextJob())?.key).toBe(key)
    await database.query('delete from tabswarm.machine where id = $1', [queue.machineId])
    await other.renewLease(new Map())
  }
  for (let i = 0; i < 2; i++) await stop()
  for (let i = 0; i < 20; i++) await lose()
  await stop()
  expect(await queue.readStates()).toEqual(new Map())
  expect(await queue.countWaiting()).toBe(1)

  await lose()
  expect((await queue.readStates()).get(key)?.outcome).toEqual({
    status: 'failed',
    message: 'the process that computed it was lost 21 times',
  })
  expect(await queue.takeNextJob()).toBeNull()
})

it('hands a run that an earlier release was computing over to its new key', async () => {
  const queue = await SweepQueue.open(database, { threads: 1, leaseSeconds: 60, alone: false })
  const plan = planSweep(readSweep('sweep.yaml', 'base: { cropPadding: 1 }'))
  const [run] = plan.rows[0].candidates[0].runs
  await queue.enqueue([{ key, config: run.config, turn: 1 }])
  await database.query('update tabswarm_queue.job set data = $1', [
    JSON.stringify({ config: { version: 10, cropBy: 1 } }),
  ])
  await queue.takeNextJob()
  await queue.renewLease(new Map([[key, { steps: 7, accuracy: null, seconds: 1, threads: 1 }]]))
  await database.query(`insert into tabswarm.file values ($1, 'saved-run.npz', 0, '')`, [key])

  await migrateQueue(queue, plan)
  expect(await queue.takeNextJob()).toEqual({ key: run.key, config: run.config, steps: 7 })
  expect(await queue.takeNextJob()).toBeNull()
  expect(await database.query('select name from tabswarm.file where run = $1', [run.key])).toEqual([
    { name: 'saved-run.npz' },
  ])
})

it('takes over the jobs in the tables of release 0.5.0, in their order and state', async () => {
  await database.query(`
    create schema tabswarm_queue;
    create table tabswarm_queue.version as select 24 as version;
    create type tabswarm_queue.job_state as enum ('created', 'retry', 'active', 'completed', 'cancelled', 'failed');
    create table tabswarm_queue.job (
      id uuid, name text, priority int, data jsonb, state tabswarm_queue.job_state, created_on timestamptz default now())`)
  const config = parseRunConfig({ workers: 1 })
  const jobs = [
    ['a'.repeat(32), -2, 'created'],
    ['b'.repeat(32), -1, 'created'],
    ['c'.repeat(32), 0, 'completed'],
  ]
  for (const job of jobs)
    await database.query(
      `insert into tabswarm_queue.job (id, priority, state, data, name) values ($1, $2, $3, $4, 'runs')`,
      [...job, JSON.stringify({ config: toStoredConfig(config) })],
    )

  await SweepQueue.open(database, { threads: 1, leaseSeconds: 60, alone: true })
  const queue = await SweepQueue.open(database, { threads: 1, leaseSeconds: 60, alone: true })
  await queue.enqueue([{ key: 'c'.repeat(32), config, turn: 0 }])
  expect(await queue.takeNextJob()).toEqual({ key: 'b'.repeat(32), config, steps: 0 })
  expect((await queue.takeNextJob())?.key).toBe('a'.repeat(32))
  expect(await queue.takeNextJob()).toBeNull()
})
