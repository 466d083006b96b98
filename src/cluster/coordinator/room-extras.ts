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
  hasDataFor?(settings: DataChoice, about: About): boolean
}

interface Fields<Whole> {
  schema: z.ZodType<Partial<Whole>>
  /** The default values, which also replace invalid ones. */
  initial: Partial<Whole>
}

export interface HostRequest<Request = unknown> {
  schema: z.ZodType<Request>
  /** Ends the sentence "only the host can …". */
  actionName: string
  /** Returns the changes of the plan, or a sentence that says why there are none. */
  answer(request: Request, plan: RoomPlan): Partial<RoomPlan> | string
}

export type ParsedRequest =
  | { kind: 'run'; request: RunRequest }
  | { kind: 'extra'; request: unknown; handler: HostRequest }
  /** It has a type that only newer releases know. */
  | { kind: 'unknown' }
  | { kind: 'invalid' }

/**
 * Reads the room's document (its replicated state) with the fields of the core and of all extras.
 * Results are cached, so each object is validated only once.
 */
export class RoomFields {
  readonly readAbout: (about: unknown) => About
  private readonly readPlanOfExtras: (plan: unknown) => Partial<RoomPlan>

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
   * Limits what a stand-in may change. A stand-in (or interim host) is the tab that is host while
   * the owner of a locked room is away. It may only keep the owner's run going: it can start no
   * other run, and change nothing else.
   */
  restrictStandInPlan = (ownerPlan: unknown, standInPlan: unknown): RoomPlan => {
    const plan = this.readPlan({ phase: 'joined', plan: ownerPlan })
    const { run: ownerStatus } = plan
    const { run: standInStatus } = this.readPlan({ phase: 'joined', plan: standInPlan })
    // In a run's status, the key `run` is the run's id.
    if (!standInStatus || standInStatus.run !== ownerStatus?.run) return { ...plan, run: null }
    return { ...plan, run: { ...standInStatus, config: ownerStatus.config } }
  }

  parseRequest(uncheckedRequest: unknown): ParsedRequest {
    const request = readRequest(uncheckedRequest)
    if (request === null) return { kind: 'invalid' }
    if (request !== 'new') return { kind: 'run', request }
    // 'new' means that the core does not know the type, so an extra may.
    const { type } = uncheckedRequest as { type: string }
    const handler = this.extras.find(({ requests = {} }) => Object.hasOwn(requests, type))
      ?.requests?.[type]
    if (!handler) return { kind: 'unknown' }
    const { success, data } = handler.schema.safeParse(uncheckedRequest)
    return success ? { kind: 'extra', request: data, handler } : { kind: 'invalid' }
  }

  /** For a run with user data, a tab must have enough of it, or a shard from a script. */
  hasDataFor(settings: DataChoice, about: About): boolean {
    return (
      getDataTraits(settings).isLoadable ||
      about.hasShard ||
      this.extras.some((extra) => extra.hasDataFor?.(settings, about))
    )
  }
}

function combineReaders<Whole>(
  fieldSets: (Fields<Whole> | undefined)[],
): (value: unknown) => Partial<Whole> {
  const readers = fieldSets.flatMap((fields) =>
    fields ? [createReader(fields.schema, fields.initial)] : [],
  )
  return (value) => Object.assign({}, ...readers.map((read) => read(value)))
}
