/*
 * The seam through which an extra takes part in a room. It declares its fields and its requests to the host here, and opens its channels when a
 * tab is made. Their types are added to `ExtraAbout` and `ExtraPlan` by declaration merging; extras/classroom/room.ts is the shortest example.
 */

import type { z } from 'zod'
import type { DataChoice } from '../../engine/index.ts'
import type { RoomState } from '../../p2p/index.ts'
import type { Tab } from '../tab/tab.ts'
import { type About, planOf, type RoomPlan, readAbout, reader, remembered } from './plan.ts'

export interface RoomExtra {
  /** What each tab says about itself. */
  about?: Fields<About>
  /** What the host decides for all. */
  plan?: Fields<RoomPlan>
  /** What tabs can ask the host for, by the `type` of the request. */
  requests?: Record<string, HostRequest>
  /** Whether a tab that says this about itself has enough data of its own for a run. */
  hasDataFor?(run: DataChoice, about: About): boolean
  /** Opens channels that must listen from the start. */
  open?(tab: InRoom): void
}

type InRoom = Pick<Tab, 'room' | 'coordinator'>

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

/** Reads the room's document with the fields of the core and of all extras. Each object is checked only once. */
export class RoomFields {
  readonly aboutOf: (said: unknown) => About
  private readonly ofExtras: (decided: unknown) => Partial<RoomPlan>

  constructor(readonly extras: readonly RoomExtra[]) {
    const abouts = readerOf(extras.map(({ about }) => about))
    this.aboutOf = remembered((said) => ({ ...abouts(said), ...readAbout(said) }) as About)
    this.ofExtras = readerOf(extras.map(({ plan }) => plan))
  }

  planOf(state: Pick<RoomState, 'phase' | 'plan'>): RoomPlan {
    return { ...this.ofExtras(state.phase === 'joined' ? state.plan : null), ...planOf(state) } as RoomPlan
  }

  /** A tab that stands in as host of a locked room keeps the run going. It can start no other one, and decides nothing else. */
  keptPlan = (owners: unknown, standIns: unknown): RoomPlan => {
    const [kept, { run }] = [owners, standIns].map((plan) => this.planOf({ phase: 'joined', plan }))
    return { ...kept, run: run && run.run === kept.run?.run ? { ...run, config: kept.run.config } : null }
  }

  requestOf(type: string): HostRequest | undefined {
    return this.extras.find(({ requests = {} }) => Object.hasOwn(requests, type))?.requests?.[type]
  }
}

function readerOf<Whole>(all: (Fields<Whole> | undefined)[]): (value: unknown) => Partial<Whole> {
  const readers = all.flatMap((fields) => (fields ? [reader(fields.schema, fields.initial)] : []))
  return (value) => Object.assign({}, ...readers.map((read) => read(value)))
}

/** Returns a function that makes one thing for each tab, such as a relay, and returns the same one from then on. */
export const perTab = <Thing>(make: (tab: InRoom) => Thing): ((tab: InRoom) => Thing) => remembered(make)
