/*
 * The names that the lab generates for rooms. Each browser that opens the plain address has a
 * default room of its own, its *home*. A *class* is a room that belongs to a teacher's browser.
 */

export const DEFAULT_ROOM = 'lobby'

export const roomCodeLetters = { consonants: 'bdfgklmnprstvz', vowels: 'aeiou' }

/**
 * Generated room names are pronounceable codes of consonant-vowel syllables. The code of a class
 * admits whoever types it, so it is one of 1.7 billion. A home has a secret besides its code.
 */
export const roomCodeSyllables = { class: 5, home: 4 }

export function isRoomCode(name: string, kind: keyof typeof roomCodeSyllables): boolean {
  const syllable = `[${roomCodeLetters.consonants}][${roomCodeLetters.vowels}]`
  return new RegExp(`^(${syllable}){${roomCodeSyllables[kind]}}$`).test(name)
}

/**
 * Returns whether a room is a browser's home. `DEFAULT_ROOM`, the lobby, is the home of the
 * server's own computer, and of browsers that use another site's signaling server.
 */
export const isHomeRoom = (name: string): boolean =>
  name === DEFAULT_ROOM || isRoomCode(name, 'home')
