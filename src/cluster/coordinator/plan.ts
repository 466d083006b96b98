/*
 * The schemas of what tabs tell each other about runs:
 *
 * - The *plan* is what the room's host has decided. Its key "run" has the run's *status*.
 * - Each tab publishes an *about* of itself, which all tabs receive.
 * - Each tab sends a *report* on its worker to the host.
 * - *Messages* carry requests and metrics.
 *
 * Unknown keys are ignored, because *extras*, the optional features, add keys of their own
 * (room-extras.ts). Renaming a key or requiring a new one needs a new `ROOM_PROTOCOL`.
 */

import { z } from 'zod'
import { findUserData, parseRunConfig } from '../../engine/index.ts'
import { hasUnknownType, MAX_TABS, type RoomState } from '../../p2p/index.ts'
import { deviceSchema } from '../terms/devices.ts'
import { breachSchema, dataKindSchema, termsSchema } from '../terms/terms.ts'
import { backendChoiceSchema } from '../worker/backend-schema.ts'
import { sentSoFarSchema } from './sent-so-far.ts'

const peerIdSchema = z.string().min(1).max(80)
export const MAX_TEXT_LENGTH = 2_000
const boundedTextSchema = z.string().max(MAX_TEXT_LENGTH)
const countSchema = z.int().min(0)
const configSchema = z.unknown().transform((input, context) => {
  try {
    return parseRunConfig(input)
  } catch (error) {
    context.addIssue({
      code: 'custom',
      message: error instanceof Error ? error.message : String(error),
    })
    return z.NEVER
  }
})

/**
 * What a worker knows about a run once it is ready. `parameters` is the number of model parameters.
 */
const runFactsSchema = z.object({
  parameters: countSchema,
  /** shards[rank][class]: number of images. */
  shards: z.array(z.array(countSchema).max(1_000)).max(MAX_TABS),
  shardSize: countSchema,
  /**
   * Checksums of all shards, of the weights with which every worker starts, and of the order of a
   * published data set.
   */
  checksums: z.object({
    shards: countSchema,
    weights: countSchema,
    datasetOrder: countSchema.optional(),
  }),
})

const phases = ['preparing', 'running', 'paused', 'finished', 'stopped', 'failed'] as const

const runIdSchema = z.string().regex(/^[0-9A-Za-z-]{8,64}$/)
const workerSchema = z.object({
  id: peerIdSchema,
  name: z.string().max(60),
  sent: sentSoFarSchema.optional(),
})

const runStatusSchema = z
  .object({
    /** The run's id. */
    run: runIdSchema,
    config: configSchema,
    /**
     * The tab of each worker, or the last one that it had. A tab that returns is the same worker
     * again, with the same shard. `sent` counts the bytes that the worker had sent when it last
     * left the roster.
     */
    workers: z.array(workerSchema).min(1).max(MAX_TABS),
    /**
     * The *roster*: the workers that train now, in rank order. `number` rises with every change of
     * membership.
     */
    roster: z.object({ number: countSchema, members: z.array(peerIdSchema).min(1).max(MAX_TABS) }),
    /**
     * Tabs that are preparing to join the run as workers. `since` is the number of the roster when
     * they were asked to.
     */
    coming: z.array(z.object({ id: peerIdSchema, since: countSchema })).max(MAX_TABS),
    phase: z.enum(phases),
    /** Tabs that must stay out because their workers would compute other results. */
    refused: z.array(peerIdSchema).max(1_000),
    /** The workers continue from saved states, which they receive from the host. */
    restored: z.boolean(),
    /**
     * Set once a stored run goes on: the step of its checkpoint, and the number of its first roster
     * since. Each worker takes its state from its own device.
     */
    continued: z.object({ step: countSchema, roster: countSchema }).optional(),
    /**
     * The tab that has the imported weights with which the run begins. Each tab builds its worker's
     * first state from them.
     */
    weightsFrom: peerIdSchema.optional(),
    /** The workers also evaluate the untrained model. */
    evaluatesAtStart: z.boolean().optional(),
    /** The computer of each worker, while they measure their speed for `batchSizes`. */
    computers: z.array(z.string().max(80)).max(MAX_TABS).optional(),
    /** All workers pause before this gradient step, counted from 0. */
    until: countSchema.nullable(),
    /** During this pause, all tabs send the states of their workers to the host. */
    saving: z.boolean(),
    /** Every worker stores its state after this many steps, for a common checkpoint. */
    checkpointAt: countSchema.optional(),
    /** Tells the user what has happened. */
    message: boundedTextSchema,
    facts: runFactsSchema.nullable(),
  })
  .refine(({ workers, roster }) => {
    const workerNumbers = roster.members.map((id) =>
      workers.findIndex((worker) => worker.id === id),
    )
    return workerNumbers.every((worker, i) => worker > (workerNumbers[i - 1] ?? -1))
  }, 'the roster must contain workers, in order')
  .refine(
    ({ workers, roster, coming }) =>
      coming.every(
        ({ id }) => workers.some((worker) => worker.id === id) && !roster.members.includes(id),
      ),
    'tabs that are coming must be workers, and not in the roster yet',
  )

/** The host's position in a lesson, which every tab then shows. */
export const shownLessonSchema = z.object({
  id: z.string().max(60),
  /** The lesson encoded as in a link; null for a built-in lesson. */
  code: z.string().max(12_000).nullable(),
  step: countSchema.max(100),
  /** Which of the step's runs is shown. */
  trial: countSchema.max(100),
})

const peerIdsSchema = z.array(peerIdSchema).max(MAX_TABS)

/**
 * Decides which rank, and so which shard, each tab gets in the next run. Tabs in `order` come
 * first, in that order. All others follow in the order in which they joined the room. Tabs in
 * `sitOut` keep their position but only watch. Ids of tabs that have left do no harm.
 */
const assignmentSchema = z.object({ order: peerIdsSchema, sitOut: peerIdsSchema })

export type Assignment = z.output<typeof assignmentSchema>

/** All tabs take part, in the order in which they joined. */
export const defaultAssignment: Assignment = { order: [], sitOut: [] }

const planSchema = z.object({
  assignment: assignmentSchema,
  /** Tabs that join the room during a run train in it. */
  latecomers: z.boolean(),
  lesson: shownLessonSchema.nullable(),
  run: runStatusSchema.nullable(),
})

const formerIdentitySchema = z.object({ run: z.string().max(64), worker: countSchema })

const aboutSchema = z.object({
  /** Null until the page's worker has reported its backend. */
  backend: backendChoiceSchema.nullable(),
  /** The worker has other work and takes part in no run. */
  busy: z.boolean(),
  /** The worker that the tab was before it was reloaded. */
  before: formerIdentitySchema.nullable(),
  /** Progress of the worker in preparing the run. */
  preparing: z.object({ stage: boundedTextSchema, fraction: z.number() }).nullable(),
  /** A script has given the tab its shard for the next run. */
  hasShard: z.boolean().optional(),
  /** The tab shows somebody's results, and joins no run that is under way. */
  onlyReads: z.boolean().optional(),
  /** The worker runs without a browser, so there is no page that anybody sees. */
  headless: z.boolean(),
  /** An id that all tabs of a browser share. Null without a browser. */
  browser: z.string().max(80).nullable(),
  /**
   * The tab has opened the lab by a loopback address, as other browsers and headless workers of its
   * computer may have.
   */
  isLocal: z.boolean().optional(),
  /** An id that the command line's workers on one computer share, within this room. */
  computer: z.string().max(80).optional(),
  /**
   * Set if the tab's user is busy, so that the tab stays out of runs that others start. The value
   * is the only kind of user data, such as `pictures`, whose runs the tab still joins, or `itself`
   * if it joins none.
   */
  keepsTo: z.string().max(20).nullable(),
  device: deviceSchema.nullable(),
  /** The terms of the tab's own data, for each kind whose terms are not the defaults. */
  terms: z.partialRecord(dataKindSchema, termsSchema),
  /** Set if the tab has declined the last run or request, because of its terms. */
  declined: breachSchema.extend({ kind: dataKindSchema, requestId: z.string().max(64) }).nullable(),
})

const reportSchema = z.object({
  run: z.string().max(64),
  /** Number of the roster when the worker was asked to prepare. */
  since: countSchema,
  /** Set once the worker is ready and linked to its partners. */
  facts: runFactsSchema.nullable(),
  /** Name and version of the browser; empty until the worker is ready. */
  browser: z.string().max(60),
  /** The time of a gradient step, if the worker was asked to measure it. */
  stepMs: z.number().positive().optional(),
  /**
   * In a continued run, what the worker's device has stored: its whole state among these very
   * workers, or only a trained model. Absent if it has neither.
   */
  restored: z.enum(['exactly', 'model']).optional(),
  /** The worker is waiting before this gradient step. */
  pausedAt: countSchema.nullable(),
  /**
   * Set if the pause came too late: the step (counted from 0) that the worker is already in. The
   * others must do that step too.
   */
  beyond: countSchema,
  finished: z.boolean(),
  failure: boundedTextSchema.nullable(),
  /**
   * The worker asks for a new roster of the same members, in place of the one with this number.
   * `message` says why.
   */
  renew: z.object({ roster: countSchema, message: boundedTextSchema }).nullable(),
  /**
   * The worker has been waiting long for these peers in this roster. `overdue`: far longer than a
   * round usually takes. `again`: even after a new roster.
   */
  stalled: z
    .object({
      roster: countSchema,
      peers: z.array(peerIdSchema).max(MAX_TABS),
      overdue: z.boolean(),
      again: z.boolean(),
    })
    .nullable(),
})

const workerNumbersSchema = z.array(countSchema.max(MAX_TABS - 1)).max(MAX_TABS)

/** A stored run that is to go on from its checkpoint, as the tab that asks for that knows it. */
const continuationSchema = z.object({
  type: z.literal('continue'),
  run: runIdSchema,
  config: configSchema,
  step: countSchema,
  workers: z.array(workerSchema).min(1).max(MAX_TABS),
  /** The workers that trained at that step. */
  members: workerNumbersSchema,
  /** Those of them whose states the tab's browser has. */
  stored: workerNumbersSchema,
  /** The number of the run's last roster. */
  roster: countSchema.max(2 ** 30),
})

/** What a tab can ask its host for. The host refuses what it does not know. */
const requestSchema = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('start'),
    config: z.unknown(),
    hasWeights: z.boolean().optional(),
    evaluatesAtStart: z.boolean().optional(),
  }),
  continuationSchema,
  z.object({ type: z.literal('runUntil'), until: countSchema }),
  ...(['pause', 'resume', 'stepRound', 'stop'] as const).map((type) =>
    z.object({ type: z.literal(type) }),
  ),
])

const messageSchema = z.discriminatedUnion('type', [
  z.object({ type: z.literal('ask'), id: countSchema, ask: z.unknown() }),
  /** The host's answer; null if it has done what was asked. */
  z.object({ type: z.literal('answer'), id: countSchema, error: boundedTextSchema.nullable() }),
  /** From a tab to the host: events of its own worker. From the host: events of all workers. */
  z.object({
    type: z.literal('metrics'),
    run: z.string().max(64),
    events: z.array(z.unknown()).max(5_000),
  }),
])

export type RunPhase = (typeof phases)[number]
export type RunFacts = z.output<typeof runFactsSchema>
export type RunStatus = z.output<typeof runStatusSchema>
export type ShownLesson = z.output<typeof shownLessonSchema>
export type RoomPlan = z.output<typeof planSchema> & ExtraPlan
export type About = z.output<typeof aboutSchema> & ExtraAbout
/** The fields that extras declare. */
export interface ExtraPlan extends Record<never, never> {}
export interface ExtraAbout extends Record<never, never> {}
export type WorkerReport = z.output<typeof reportSchema>
export type Continuation = z.output<typeof continuationSchema>
export type RunRequest = z.output<typeof requestSchema>
export type RunMessage = z.output<typeof messageSchema>

const emptyPlan: z.output<typeof planSchema> = {
  assignment: defaultAssignment,
  latecomers: true,
  lesson: null,
  run: null,
}
export const initialAbout: z.output<typeof aboutSchema> = {
  backend: null,
  busy: false,
  before: null,
  preparing: null,
  headless: false,
  browser: null,
  keepsTo: null,
  device: null,
  terms: {},
  declined: null,
}

/** Whether a tab stays out of runs with this data set that others start. */
export const declinesRun = (
  { keepsTo: onlyDataKind }: Pick<About, 'keepsTo'>,
  dataset: unknown,
): boolean => onlyDataKind !== null && onlyDataKind !== findUserData({ dataset })?.presenceField

export const isActive = ({ phase }: { phase: RunPhase }): boolean =>
  phase === 'preparing' || phase === 'running' || phase === 'paused'

/** Whether a worker waits at this step or a later one, or has finished. */
export const hasPaused = (report: WorkerReport | null, step: number): boolean =>
  report?.finished || (report?.pausedAt ?? -1) >= step

const parsePlan = createReader(planSchema, emptyPlan)
/** Returns the host's decisions about runs. */
export const readRoomPlan = ({ phase, plan }: Pick<RoomState, 'phase' | 'plan'>) =>
  phase === 'joined' ? parsePlan(plan) : emptyPlan
/** Returns the id of a plan's run while that is under way. */
export function findActiveRun(roomPlan: unknown): string | undefined {
  const { run: status } = parsePlan(roomPlan)
  return status && isActive(status) ? status.run : undefined
}
export const readAbout = createReader(aboutSchema, initialAbout)
export const readReport = createReader(reportSchema, null)
/**
 * Returns null for an invalid message, and 'new' for a type that only extras or newer versions
 * know.
 */
export const readMessage = createTypedMessageReader(messageSchema)
/** Returns null for an invalid request, and 'new' for one of an unknown type. */
export const readRequest = createTypedMessageReader(requestSchema)

/** Reads which worker a tab was, as it has stored it for the time after a reload. */
export function parseFormerIdentity(json: string | null | undefined): About['before'] {
  try {
    return formerIdentitySchema.safeParse(JSON.parse(json ?? 'null')).data ?? null
  } catch {
    return null
  }
}

function createTypedMessageReader<T>(
  schema: z.ZodType<T> & Parameters<typeof hasUnknownType>[0],
): (value: unknown) => T | 'new' | null {
  return (value) => schema.safeParse(value).data ?? (hasUnknownType(schema, value) ? 'new' : null)
}

/**
 * Returns a function that checks each object only once, and returns `fallback` for invalid values.
 */
export function createReader<T, N>(schema: z.ZodType<T>, fallback: N): (value: unknown) => T | N {
  return memoizeByObject((value) => schema.safeParse(value).data ?? fallback)
}

/** Returns a function that computes its result only once for each object. */
export function memoizeByObject<Value, Result>(
  compute: (value: Value) => Result,
): (value: Value) => Result {
  const results = new WeakMap<object, Result>()
  const keyOfNonObjects = {}
  return (value) => {
    // All values that are not objects share one result, since every schema here rejects them.
    const key = typeof value === 'object' && value !== null ? value : keyOfNonObjects
    if (!results.has(key)) results.set(key, compute(value))
    return results.get(key) as Result
  }
}
