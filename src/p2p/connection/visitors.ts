/*
 * Who is on a server. Each browser that opens the plain address has a room of its own, its home.
 * The tabs there tell the lab's server what they are doing, and it answers with a room that a
 * newcomer could join. Rooms that people have named, and classes, are never told.
 */

import { z } from 'zod'
import { DEFAULT_ROOM } from './connection.ts'

export const VISITORS_PATH = 'api/visitors'

/** Hidden pages may only get to it once a minute. */
export const ANNOUNCE_EVERY_MS = 20_000

export const codeLetters = { consonants: 'bdfgklmnprstvz', vowels: 'aeiou' }

/**
 * A class has a code of three syllables, which makes 343,000. Homes have four, so that two browsers
 * hardly ever get the same one.
 */
export const codeSyllables = { class: 3, home: 4 }

export const isCode = (name: string, of: keyof typeof codeSyllables): boolean =>
  new RegExp(`^([${codeLetters.consonants}][${codeLetters.vowels}]){${codeSyllables[of]}}$`).test(
    name,
  )

/** Whether a room is somebody's home. The lobby is that of the server's own computer. */
export const isSomebodysHome = (name: string): boolean =>
  name === DEFAULT_ROOM || isCode(name, 'home')

export const presenceSchema = z.object({
  tab: z.string().min(1).max(80),
  /** the same for all tabs of a browser; null for a worker without one */
  browser: z.string().min(1).max(80).nullable(),
  room: z
    .string()
    .max(40)
    .refine(isSomebodysHome, 'expected the lobby, or a code of four syllables'),
  /** one tab that wants no company keeps its whole room from being told */
  doing: z.enum(['training', 'waiting', 'wants no company', 'leaving']),
})

export type Presence = z.output<typeof presenceSchema>

const companySchema = z.object({
  room: presenceSchema.shape.room,
  /** number of browsers; 0 if there are only workers without one */
  people: z.number(),
  isTraining: z.boolean(),
})

/** A room that would welcome a newcomer. */
export type Company = z.output<typeof companySchema>

/**
 * Tells the server of these pages what a tab is doing. Resolves with another room to join; null if
 * there is none, or no answer.
 */
export async function announce(pages: URL | string, presence: Presence): Promise<Company | null> {
  try {
    const answer = await fetch(new URL(VISITORS_PATH, pages), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(presence),
      keepalive: presence.doing === 'leaving',
      signal: AbortSignal.timeout(ANNOUNCE_EVERY_MS),
    })
    return companySchema.safeParse(await answer.json()).data ?? null
  } catch {
    return null
  }
}
