/*
 * Lets the visitors of one server find each other. A *room* is a group of tabs that can train
 * together. Each browser that opens the plain address has a default room of its own, its *home*.
 * The tabs there announce to the lab's server what they are doing, and it answers with a room that
 * a newcomer could join. Named rooms, and the rooms that teachers open for school classes, are
 * never announced.
 */

import { z } from 'zod'
import { DEFAULT_ROOM } from './connection.ts'

export const VISITORS_PATH = 'api/visitors'

/** The interval between announcements. Browsers may throttle hidden pages to one a minute. */
export const ANNOUNCE_EVERY_MS = 20_000

export const roomCodeLetters = { consonants: 'bdfgklmnprstvz', vowels: 'aeiou' }

/**
 * Generated room names are pronounceable codes of consonant-vowel syllables. A school class has
 * three, which makes 343,000 codes. A home has four, so that two browsers hardly ever get the same.
 */
export const roomCodeSyllables = { class: 3, home: 4 }

export function isRoomCode(name: string, kind: keyof typeof roomCodeSyllables): boolean {
  const syllable = `[${roomCodeLetters.consonants}][${roomCodeLetters.vowels}]`
  return new RegExp(`^(${syllable}){${roomCodeSyllables[kind]}}$`).test(name)
}

/**
 * Returns whether a room is a browser's home. `DEFAULT_ROOM`, the lobby, is the home of the
 * server's own computer.
 */
export const isHomeRoom = (name: string): boolean =>
  name === DEFAULT_ROOM || isRoomCode(name, 'home')

export const presenceSchema = z.object({
  tab: z.string().min(1).max(80),
  /** An id that is the same for all tabs of a browser; null for a headless worker. */
  browser: z.string().min(1).max(80).nullable(),
  room: z.string().max(40).refine(isHomeRoom, 'expected the lobby, or a code of four syllables'),
  /**
   * What the tab is doing. If a tab says `wants no company`, the server suggests its room to
   * nobody.
   */
  doing: z.enum(['training', 'waiting', 'wants no company', 'leaving']),
})

export type Presence = z.output<typeof presenceSchema>

const suggestedRoomSchema = z.object({
  room: presenceSchema.shape.room,
  /** The number of browsers; 0 if there are only headless workers. */
  people: z.number(),
  isTraining: z.boolean(),
})

/** A room that would welcome a newcomer. */
export type SuggestedRoom = z.output<typeof suggestedRoomSchema>

/**
 * Tells the server of these pages what a tab is doing. Resolves with another room to join; null if
 * there is none, or no answer.
 */
export async function postPresence(
  pagesUrl: URL | string,
  presence: Presence,
): Promise<SuggestedRoom | null> {
  try {
    const response = await fetch(new URL(VISITORS_PATH, pagesUrl), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(presence),
      keepalive: presence.doing === 'leaving',
      signal: AbortSignal.timeout(ANNOUNCE_EVERY_MS),
    })
    return suggestedRoomSchema.safeParse(await response.json()).data ?? null
  } catch {
    return null
  }
}
