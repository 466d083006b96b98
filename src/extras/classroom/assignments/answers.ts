/*
 * Stores a student's name and answers in the browser. Each text has its own key, so that two tabs
 * do not overwrite each other's. An answer's key consists of the lesson's id and the question's
 * text, so it survives a teacher's changes to other steps.
 */

import { useEffect } from 'react'
import { create } from 'zustand'
import { browserStorage } from '../../../app/api/base.ts'
import { offerUndo } from '../../../app/api/lab.ts'
import { type Lesson, listQuestions } from '../../../app/api/lessons.ts'
import { handInTexts } from './texts.ts'

/** About three pages. */
export const MAX_ANSWER_LENGTH = 10_000
const ANSWER_KEY_PREFIX = 'tabswarm-answer'
const NAME_KEY = 'tabswarm-student'

/** Texts that this page has read or written, by storage key. */
const useCachedTexts = create<Readonly<Record<string, string>>>()(() => ({}))

const toAnswerKey = ({ id }: Pick<Lesson, 'id'>, question: string) =>
  `${ANSWER_KEY_PREFIX} ${id} ${question}`

const readText = (texts: Readonly<Record<string, string>>, key: string) =>
  texts[key] ?? browserStorage.getItem(key) ?? ''

function writeText(key: string, text: string): void {
  useCachedTexts.setState({ [key]: text })
  if (text === '') browserStorage.removeItem(key)
  else browserStorage.setItem(key, text)
}

/** What is written in other tabs appears here too. */
function useSyncWithOtherTabs(): void {
  useEffect(() => {
    const onStorage = ({ key, newValue }: StorageEvent) => {
      if (key === NAME_KEY || key?.startsWith(ANSWER_KEY_PREFIX))
        useCachedTexts.setState({ [key]: newValue ?? '' })
    }
    window.addEventListener('storage', onStorage)
    return () => window.removeEventListener('storage', onStorage)
  }, [])
}

/** The answers to a lesson's questions. */
export function useAnswers(lesson: Pick<Lesson, 'id'>): {
  getAnswer(question: string): string
  setAnswer(question: string, text: string): void
} {
  const texts = useCachedTexts()
  useSyncWithOtherTabs()
  return {
    getAnswer: (question) => readText(texts, toAnswerKey(lesson, question)),
    setAnswer: (question, text) => writeText(toAnswerKey(lesson, question), text),
  }
}

/**
 * Clears the name and the answers to a lesson, for the next student at this computer. Can be
 * undone.
 */
export function clearStudentData(lesson: Lesson): void {
  const keys = [NAME_KEY, ...listQuestions(lesson).map((question) => toAnswerKey(lesson, question))]
  const previousTexts = keys.map((key) => [key, readText(useCachedTexts.getState(), key)] as const)
  for (const key of keys) writeText(key, '')
  offerUndo(handInTexts.save.forgotten, () => {
    for (const [key, text] of previousTexts) writeText(key, text)
  })
}

export function useStudentName(): [name: string, rename: (name: string) => void] {
  const texts = useCachedTexts()
  useSyncWithOtherTabs()
  return [readText(texts, NAME_KEY), (name) => writeText(NAME_KEY, name)]
}
