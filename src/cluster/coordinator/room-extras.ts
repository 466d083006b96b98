/*
 * The fields and requests that extras, the optional features in src/extras, add to a room. Each tab
 * publishes an `About` of itself, and the host a `RoomPlan` for all. The types of an extra's fields
 * are added to `ExtraAbout` and `ExtraPlan` by declaration merging; extras/classroom/room.ts is the
 * shortest example.
 */

import type { z } from 'zod'
import { type DataChoice, getDataTraits } from '../../engine/index.ts'
import type { RoomState } from '../../p2p/index.ts'
import {
  type About,
  createReader,
  memoizeByObject,
  type RoomPlan,
  type RunRequest,
  readAbout,
  readRequest,
  readRoomPlan,
} from './plan.ts'

export interface RoomExtraFields {
  /** What each tab says about itself. */
  about?: Fields<About>
  /** What the host decides for all. */
  plan?: Fields<RoomPlan>
  /** What tabs can ask the host for, by the `type` of the request. */
  requests?: Record<string, HostRequest>
  /** Whether a tab that says this about itself has enough data of its own for a run. */
  hasDataFor?(run: DataChoice, about: About): boolean
}

export interface Fields<Whole> {
  schema: z.ZodType<Partial<Whole>>
  /** The values until somebody has said others, and in place of invalid ones. */
  initial: Partial<Whole>
}

export interface HostRequest<Ask = unknown> {
  schema: z.ZodType<Ask>
  /** Ends the sentence "only the host can …". */
  doing: string
  /** Returns the changes of the plan, or a sentence that says why there are none. */
  answer(ask: Ask, plan: RoomPlan): Partial<RoomPlan> | string
}

export type ParsedRequest =
  | { kind: 'run'; request: RunRequest }
  | { kind: 'extra'; request: unknown; handler: HostRequest }
  /** It has a type that only newer releases know. */
  | { kind: 'unknown' }
  | { kind: 'invalid' }

/**
 * Reads the room's document with the fields of the core and of all extras. Each object is checked
 * only once.
 */
export class RoomFields {
  readonly readAbout: (about: unknown) => About
  private readonly readPlanOfExtras: (decided: unknown) => Partial<RoomPlan>

  constructor(readonly extras: readonly RoomExtraFields[]) {
    const readAboutOfExtras = combineReaders(extras.map(({ about }) => about))
    this.readAbout = memoizeByObject(
      (about) => ({ ...readAboutOfExtras(about), ...readAbout(about) }) as About,
    )
    this.readPlanOfExtras = combineReaders(extras.map(({ plan }) => plan))
  }

  get initialAbout(): About {
    return this.readAbout(undefined)
  }

  readPlan(state: Pick<RoomState, 'phase' | 'plan'>): RoomPlan {
    return {
      ...this.readPlanOfExtras(state.phase === 'joined' ? state.plan : null),
      ...readRoomPlan(state),
    } as RoomPlan
  }

  /**
   * A tab that stands in as host of a locked room keeps the run going. It can start no other one,
   * and decides nothing else.
   */
  restrictStandInPlan = (ownerPlan: unknown, standInPlan: unknown): RoomPlan => {
    const plan = this.readPlan({ phase: 'joined', plan: ownerPlan })
    const { run } = this.readPlan({ phase: 'joined', plan: standInPlan })
    if (!run || run.run !== plan.run?.run) return { ...plan, run: null }
    return { ...plan, run: { ...run, config: plan.run.config } }
  }

  parseRequest(unchecked: unknown): ParsedRequest {
    const request = readRequest(unchecked)
    if (request === null) return { kind: 'invalid' }
    if (request !== 'new') return { kind: 'run', request }
    const { type } = unchecked as { type: string }
    const handler = this.extras.find(({ requests = {} }) => Object.hasOwn(requests, type))
      ?.requests?.[type]
    if (!handler) return { kind: 'unknown' }
    const { success, data } = handler.schema.safeParse(unchecked)
    return success ? { kind: 'extra', request: data, handler } : { kind: 'invalid' }
  }

  /** For a run with user data, a tab must have enough of it, or a shard from a script. */
  hasDataFor(run: DataChoice, about: About): boolean {
    return (
      getDataTraits(run).isLoadable ||
      about.hasShard ||
      this.extras.some((extra) => extra.hasDataFor?.(run, about))
    )
  }
}

function combineReaders<Whole>(
  all: (Fields<Whole> | undefined)[],
): (value: unknown) => Partial<Whole> {
  const readers = all.flatMap((fields) =>
    fields ? [createReader(fields.schema, fields.initial)] : [],
  )
  return (value) => Object.assign({}, ...readers.map((read) => read(value)))
}
