/*
 * Moves into the database what releases up to 0.5 kept in localStorage: a teacher's lesson, and a
 * student's name and answers. A key is removed only after its value has been stored, and only if no
 * tab of such a release has changed it meanwhile. Moving a value twice does no harm.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { browserStorage } from '../../app/api/base.ts'
import type { Composition } from './composer/composition.ts'

async function moveKey(key: string, store: (text: string) => Promise<boolean>): Promise<void> {
  const text = browserStorage.getItem(key)
  if (text === null) return
  const isStored = await store(text)
  if (isStored && browserStorage.getItem(key) === text) browserStorage.removeItem(key)
}

/** The draft's key follows from its content, so it replaces no other draft. */
export const moveEarlierDraft = (put: (key: string, draft: Composition) => Promise<boolean>) =>
  moveKey('tabswarm-lesson', (json) =>
    put(bytesToHex(sha256(utf8ToBytes(json))), JSON.parse(json).state),
  )

export const moveEarlierName = (put: (name: string) => Promise<boolean>) =>
  moveKey('tabswarm-student', put)

/** @param update stores the result of `merge`, which gets the answer that the database has */
export const moveEarlierAnswer = (
  lessonId: string,
  question: string,
  update: (merge: (storedAnswer?: string) => string) => Promise<boolean>,
) =>
  moveKey(`tabswarm-answer ${lessonId} ${question}`, (earlierAnswer) =>
    update((storedAnswer = '') => mergeAnswers(storedAnswer, earlierAnswer)),
  )

/** If a student has written in tabs of both releases, neither text is dropped. */
function mergeAnswers(storedAnswer: string, earlierAnswer: string): string {
  if (earlierAnswer.includes(storedAnswer)) return earlierAnswer
  if (storedAnswer.includes(earlierAnswer)) return storedAnswer
  return `${storedAnswer}\n\n${earlierAnswer}`
}
