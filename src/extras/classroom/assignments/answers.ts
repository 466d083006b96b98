import { useEffect } from 'react'
import { create } from 'zustand'
import { browserStorage } from '../../../app/api/base.ts'
import { offerUndo } from '../../../app/api/lab.ts'
import { type Lesson, listQuestions } from '../../../app/api/lessons.ts'
import { handInTexts } from './texts.ts'

/*
 * What a student has written: answers, and the name below which they are handed in. The browser
 * stores each text by itself, so that two tabs do not overwrite each other's. An answer belongs to
 * the id of its lesson and the words of its question: if a teacher changes another step, it stays.
 */

/** Most characters of an answer: about three pages. */
export const MAX_ANSWER_LENGTH = 10_000
const PREFIX = 'tabswarm-answer'
const NAME_KEY = 'tabswarm-student'

/** Texts that this page has read or written, by storage key. */
const useTexts = create<Readonly<Record<string, string>>>()(() => ({}))

const answerKey = ({ id }: Pick<Lesson, 'id'>, question: string) => `${PREFIX} ${id} ${question}`

const textIn = (texts: Readonly<Record<string, string>>, key: string) =>
  texts[key] ?? browserStorage.getItem(key) ?? ''

function write(key: string, text: string): void {
  useTexts.setState({ [key]: text })
  if (text === '') browserStorage.removeItem(key)
  else browserStorage.setItem(key, text)
}

/** What is written in other tabs appears here too. */
function useOtherTabs(): void {
  useEffect(() => {
    const take = ({ key, newValue }: StorageEvent) => {
      if (key === NAME_KEY || key?.startsWith(PREFIX)) useTexts.setState({ [key]: newValue ?? '' })
    }
    window.addEventListener('storage', take)
    return () => window.removeEventListener('storage', take)
  }, [])
}

/** The answers to a lesson's questions. */
export function useAnswers(lesson: Pick<Lesson, 'id'>): {
  answerTo(question: string): string
  answer(question: string, text: string): void
} {
  const texts = useTexts()
  useOtherTabs()
  return {
    answerTo: (question) => textIn(texts, answerKey(lesson, question)),
    answer: (question, text) => write(answerKey(lesson, question), text),
  }
}

/**
 * Clears the name and the answers to a lesson, for the next student at this computer. Can be
 * undone.
 */
export function forgetStudent(lesson: Lesson): void {
  const keys = [NAME_KEY, ...listQuestions(lesson).map((question) => answerKey(lesson, question))]
  const before = keys.map((key) => [key, textIn(useTexts.getState(), key)] as const)
  for (const key of keys) write(key, '')
  offerUndo(handInTexts.save.forgotten, () => {
    for (const [key, text] of before) write(key, text)
  })
}

/** The name of whoever hands in. */
export function useStudent(): [name: string, rename: (name: string) => void] {
  const texts = useTexts()
  useOtherTabs()
  return [textIn(texts, NAME_KEY), (name) => write(NAME_KEY, name)]
}
