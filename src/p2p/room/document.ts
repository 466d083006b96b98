/*
 * The room's document says who is in the room and what its host has decided. Only the host writes
 * it; all other tabs have a copy, and receive changes.
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'

/** Largest number of tabs in a room by default. */
export const MAX_TABS = 128
/** Larger rooms are refused as nonsense. */
const MAX_PLAUSIBLE_TABS = 1_024
/** Number of removed tabs that the host remembers. The earliest are forgotten first. */
const MAX_DISMISSED = 256
/**
 * Number of replaced claims that a room remembers, for tabs that have missed a few changes of host.
 */
export const MAX_GIVEN_UP = 8
export const MAX_NAME_LENGTH = 40

/**
 * An id is never a number, nor the name of a property that every object has. So `tabs` has only
 * these keys, in the order in which tabs joined.
 */
export const peerId = z.string().regex(/^tab-[\w-]{1,76}$/)
const count = z.int().min(0)

/** Control characters, and those that change the direction of the text around them. */
const UNSEEN = /[\p{Cc}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu
/** Returns the part of a typed name that can be shown anywhere. */
export const legible = (text: string): string => text.replace(UNSEEN, '').trim()

const name = z
  .string()
  .max(MAX_NAME_LENGTH)
  .refine((name) => name.search(UNSEEN) < 0)

/** What a tab says about itself to all others. `about` is for the layers above. */
export const tabSchema = z.object({ name, hidden: z.boolean(), about: z.unknown() })

/**
 * Each entry is what the tab has told the host about itself. `away` is true if the host has no
 * channel to it.
 */
const tabsSchema = z.record(peerId, tabSchema.extend({ away: z.boolean() }))

/** What only the host decides. */
const decisions = z.object({
  /** True if only the host may start runs. */
  locked: z.boolean(),
  /** Tabs that the host has removed. Later hosts do not admit them either. */
  dismissed: z.array(peerId).max(MAX_DISMISSED),
  /**
   * Hash of a secret. A tab that knows the secret gets the role of host back. Empty until a new
   * host has set its own.
   */
  claim: z.string().regex(/^([0-9a-f]{64})?$/),
  /** The secrets of the last claims that were replaced. Hosts of older versions do not have it. */
  givenUp: z.array(z.string().length(32)).max(MAX_GIVEN_UP).optional(),
  /** Decisions of the host for the layers above. */
  plan: z.unknown(),
})

/** Describes a room. Only its host writes it. */
export const documentSchema = decisions
  .extend({
    /** Number of the host, which each change of host increases. */
    term: count,
    /** Number of the version of this host's document. */
    number: count,
    host: peerId,
    /** The previous host, which knows what only hosts are told; null in a new room. */
    formerHost: peerId.nullable(),
    /** All tabs in order of admission, which is the order in which they become host. */
    tabs: tabsSchema,
  })
  .refine(isWhole, 'the host must be one of the tabs')

/**
 * Turns the document before `number` into this one. `gone` is applied first, because a tab may have
 * left and joined again.
 */
export const changesSchema = decisions
  .partial()
  .extend({ number: count, gone: z.array(peerId).max(MAX_PLAUSIBLE_TABS), tabs: tabsSchema })

function isWhole({ tabs, host }: { tabs: object; host: PeerId }): boolean {
  return host in tabs && Object.keys(tabs).length <= MAX_PLAUSIBLE_TABS
}

export type RoomTab = z.output<typeof tabSchema>
export type RoomDocument = z.output<typeof documentSchema>
export type Changes = z.output<typeof changesSchema>

/** Returns the document of a room with one tab, which is its host. */
export function founded(id: PeerId, tab: RoomTab, plan: unknown): RoomDocument {
  const document = {
    term: 0,
    number: 0,
    host: id,
    formerHost: null,
    tabs: {},
    locked: false,
    dismissed: [],
    claim: '',
    plan,
  }
  return withTab(document, id, tab)
}

/**
 * Returns the document with what a tab says about itself. A newcomer is added at the end. A tab
 * without a name keeps its old one if nobody else has it now; otherwise it is called "Tab n".
 */
export function withTab(
  document: RoomDocument,
  id: PeerId,
  tab: RoomTab,
  called = '',
): RoomDocument {
  const known: RoomTab | undefined = document.tabs[id]
  const name = tab.name || known?.name || freeName(document, called)
  return { ...document, tabs: { ...document.tabs, [id]: { ...tab, name, away: false } } }
}

function freeName({ tabs }: RoomDocument, called: string): string {
  const taken = new Set(Object.values(tabs).map(({ name }) => name))
  if (called !== '' && !taken.has(called)) return called
  let n = 1
  while (taken.has(`Tab ${n}`)) n++
  return `Tab ${n}`
}

export function withoutTab(document: RoomDocument, id: PeerId): RoomDocument {
  const { [id]: _, ...tabs } = document.tabs
  return { ...document, tabs }
}

/** Removes a tab for good. */
export function withDismissed(document: RoomDocument, id: PeerId): RoomDocument {
  return {
    ...withoutTab(document, id),
    dismissed: [...document.dismissed, id].slice(-MAX_DISMISSED),
  }
}

/** Makes another tab host. */
export function withHost(document: RoomDocument, host: PeerId): RoomDocument {
  return { ...document, term: document.term + 1, number: 0, host, formerHost: document.host }
}

export const isNewer = (a: RoomDocument, b: RoomDocument): boolean =>
  a.term > b.term || (a.term === b.term && a.number > b.number)

/**
 * Returns the changes from `before` to `after`, a later document of the same host; null if there
 * are none.
 */
export function changesOf(before: RoomDocument, after: RoomDocument): Changes | null {
  const decided = decisions.keyof().options.filter((key) => !isSame(before[key], after[key]))
  // Tabs that stay keep their places, and newcomers are last.
  const now = Object.keys(after.tabs)
  let stayed = 0
  const gone = Object.keys(before.tabs).filter((id) => {
    if (id !== now[stayed]) return true
    stayed++
    return false
  })
  const changedTabs = now.filter(
    (id, place) => place >= stayed || !isSame(before.tabs[id], after.tabs[id]),
  )
  if (decided.length + gone.length + changedTabs.length === 0) return null
  return {
    ...pick(after, decided),
    number: after.number,
    gone,
    tabs: pick(after.tabs, changedTabs),
  }
}

export const isSame = (a: unknown, b: unknown) => a === b || JSON.stringify(a) === JSON.stringify(b)

const pick = <T extends object, K extends keyof T>(from: T, keys: K[]) =>
  Object.fromEntries(keys.map((key) => [key, from[key]])) as Pick<T, K>

/**
 * Applies the host's changes to the document; null if they do not fit. Unchanged parts are not
 * checked again.
 */
export function withChanges(
  document: RoomDocument,
  { gone, tabs, ...others }: Changes,
): RoomDocument | null {
  const after = { ...document, ...others, tabs: { ...document.tabs } }
  for (const id of gone) delete after.tabs[id]
  Object.assign(after.tabs, tabs)
  return after.number === document.number + 1 && isWhole(after) ? after : null
}
