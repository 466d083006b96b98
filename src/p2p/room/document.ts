/*
 * The room's document is its replicated state: which tabs are in the room, and what the host has
 * decided. Only the host writes it. All other tabs keep a copy, which they update with the host's
 * diffs. The keys of these schemas are sent between tabs, so they must not be renamed.
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'

/** Largest number of tabs in a room by default. */
export const MAX_TABS = 128
/** A document with more tabs than this is rejected as invalid. */
const MAX_PLAUSIBLE_TABS = 1_024
/** Number of removed tabs that the host remembers. The earliest are forgotten first. */
const MAX_DISMISSED_TABS = 256
/**
 * Number of revoked claims (see claim.ts) that the document lists, for tabs that have missed a few
 * changes of host.
 */
export const MAX_REVOKED_CLAIMS = 8
export const MAX_NAME_LENGTH = 40

/**
 * An id is never a number, nor the name of a property that every object has. So `tabs` has only
 * these keys, in the order in which tabs joined.
 */
export const peerIdSchema = z.string().regex(/^tab-[\w-]{1,76}$/)
const counterSchema = z.int().min(0)

/** Control characters, and those that change the direction of the text around them. */
const INVISIBLE_CHARACTERS = /[\p{Cc}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu
/** Removes control characters and surrounding space, so that a typed name is safe to show. */
export const sanitizeName = (text: string): string => text.replace(INVISIBLE_CHARACTERS, '').trim()

const nameSchema = z
  .string()
  .max(MAX_NAME_LENGTH)
  .refine((name) => name.search(INVISIBLE_CHARACTERS) < 0)

/**
 * What a tab publishes about itself. `hidden` is true while its page is in the background. `about`
 * is application data, which the room does not interpret.
 */
export const tabSchema = z.object({ name: nameSchema, hidden: z.boolean(), about: z.unknown() })

/** The tabs of a room by id. `away` is true while the host has no channel to the tab. */
const tabsSchema = z.record(peerIdSchema, tabSchema.extend({ away: z.boolean() }))

/** The fields that a diff replaces as a whole. */
const decisionsSchema = z.object({
  /** True if only the host may start runs. */
  locked: z.boolean(),
  /** Tabs that the host has removed. Later hosts do not admit them either. */
  dismissed: z.array(peerIdSchema).max(MAX_DISMISSED_TABS),
  /**
   * The hash of a secret, with which the host gets its role back after a reload (see claim.ts).
   * Empty until a new host has set its own.
   */
  claim: z.string().regex(/^([0-9a-f]{64})?$/),
  /** True if the claim is not the host's, so that the host only stands in for an absent one. */
  standsIn: z.boolean().optional(),
  /** The secrets of the last revoked claims. */
  givenUp: z.array(z.string().length(32)).max(MAX_REVOKED_CLAIMS),
  /** Application data that the host decides, such as the state of the training run. */
  plan: z.unknown(),
})

export const documentSchema = decisionsSchema
  .extend({
    /** The election term, which every change of host increases by one. */
    term: counterSchema,
    /** The version of the document within this term. */
    number: counterSchema,
    host: peerIdSchema,
    /**
     * The previous host, which still has what tabs report only to their host; null in a new room.
     */
    formerHost: peerIdSchema.nullable(),
    /** All tabs in order of admission, which is the order in which they become host. */
    tabs: tabsSchema,
  })
  .refine(hasValidTabs, 'the host must be one of the tabs')

/**
 * The diff from version `number - 1` to version `number`. `gone` lists the removed tabs and `tabs`
 * the new or changed ones. `gone` is applied first, because a tab may have left and joined again.
 */
export const documentDiffSchema = decisionsSchema.partial().extend({
  number: counterSchema,
  gone: z.array(peerIdSchema).max(MAX_PLAUSIBLE_TABS),
  tabs: tabsSchema,
})

function hasValidTabs({ tabs, host }: { tabs: object; host: PeerId }): boolean {
  return host in tabs && Object.keys(tabs).length <= MAX_PLAUSIBLE_TABS
}

export type RoomTab = z.output<typeof tabSchema>
export type RoomDocument = z.output<typeof documentSchema>
export type DocumentDiff = z.output<typeof documentDiffSchema>

/** Returns the document of a room with one tab, which is its host. */
export function createRoomDocument(id: PeerId, tab: RoomTab, plan: unknown): RoomDocument {
  const document = {
    term: 0,
    number: 0,
    host: id,
    formerHost: null,
    tabs: {},
    locked: false,
    dismissed: [],
    claim: '',
    standsIn: false,
    givenUp: [],
    plan,
  }
  return withTab(document, id, tab)
}

/**
 * Returns the document with a tab added at the end, or updated in its place. A tab without a name
 * keeps its current one, or else gets `formerName` if that is free, or else is called "Tab n".
 */
export function withTab(
  document: RoomDocument,
  id: PeerId,
  tab: RoomTab,
  formerName = '',
): RoomDocument {
  const currentEntry: RoomTab | undefined = document.tabs[id]
  const name = tab.name || currentEntry?.name || chooseFreeName(document, formerName)
  return { ...document, tabs: { ...document.tabs, [id]: { ...tab, name, away: false } } }
}

function chooseFreeName({ tabs }: RoomDocument, formerName: string): string {
  const takenNames = new Set(Object.values(tabs).map(({ name }) => name))
  if (formerName !== '' && !takenNames.has(formerName)) return formerName
  let n = 1
  while (takenNames.has(`Tab ${n}`)) n++
  return `Tab ${n}`
}

export function withoutTab(document: RoomDocument, id: PeerId): RoomDocument {
  const { [id]: _, ...tabs } = document.tabs
  return { ...document, tabs }
}

/** Returns the document without this tab, which may not join again. */
export function withDismissedTab(document: RoomDocument, id: PeerId): RoomDocument {
  return {
    ...withoutTab(document, id),
    dismissed: [...document.dismissed, id].slice(-MAX_DISMISSED_TABS),
  }
}

/** Returns the document of the next term, in which this tab is host. */
export function withHost(document: RoomDocument, host: PeerId): RoomDocument {
  return { ...document, term: document.term + 1, number: 0, host, formerHost: document.host }
}

export const isNewerDocument = (a: RoomDocument, b: RoomDocument): boolean =>
  a.term > b.term || (a.term === b.term && a.number > b.number)

/**
 * Returns the changes from `before` to `after`, a later document of the same host; null if there
 * are none.
 */
export function diffDocuments(before: RoomDocument, after: RoomDocument): DocumentDiff | null {
  const changedKeys = decisionsSchema
    .keyof()
    .options.filter((key) => !isSameJson(before[key], after[key]))
  // Remaining tabs keep their order, and newcomers are last. A tab that is out of order has
  // therefore left and joined again.
  const currentIds = Object.keys(after.tabs)
  let remainingCount = 0
  const goneIds: PeerId[] = []
  for (const id of Object.keys(before.tabs)) {
    if (id === currentIds[remainingCount]) remainingCount++
    else goneIds.push(id)
  }
  const changedTabIds = currentIds.filter(
    (id, index) => index >= remainingCount || !isSameJson(before.tabs[id], after.tabs[id]),
  )
  if (changedKeys.length + goneIds.length + changedTabIds.length === 0) return null
  return {
    ...pick(after, changedKeys),
    number: after.number,
    gone: goneIds,
    tabs: pick(after.tabs, changedTabIds),
  }
}

export const isSameJson = (a: unknown, b: unknown) =>
  a === b || JSON.stringify(a) === JSON.stringify(b)

const pick = <T extends object, K extends keyof T>(source: T, keys: K[]) =>
  Object.fromEntries(keys.map((key) => [key, source[key]])) as Pick<T, K>

/**
 * Applies the host's diff to the document. Returns null if the diff is not for this version, or the
 * result is invalid. Unchanged parts are not validated again.
 */
export function applyDocumentDiff(
  document: RoomDocument,
  { gone, tabs, ...changedFields }: DocumentDiff,
): RoomDocument | null {
  const after = { ...document, ...changedFields, tabs: { ...document.tabs } }
  for (const id of gone) delete after.tabs[id]
  Object.assign(after.tabs, tabs)
  return after.number === document.number + 1 && hasValidTabs(after) ? after : null
}
