/*
 * Keeps a student's answers in the browser's database, in one item for each assignment, and their
 * name in another. An answer is found by its question's text, so it survives a teacher's changes to
 * other steps.
 */

import { use } from 'react'
import { createStore, type StoreApi, useStore } from 'zustand'
import { offerUndo, SavedItems } from '../../../app/api/lab.ts'
import { type Lesson, listQuestions } from '../../../app/api/lessons.ts'
import { moveEarlierAnswer, moveEarlierName } from '../earlier-keys.ts'
import { syncWithItem } from '../sync-with-item.ts'
import { handInTexts } from './texts.ts'

/** About three pages. */
export const MAX_ANSWER_LENGTH = 10_000
const NAME_KEY = 'student name'

/** Answers by their question, or the field `name`. */
type Texts = Readonly<Record<string, string>>

const savedTexts = new SavedItems<Texts>('answers')

/** The stores that this page has opened, by the key of their item. */
const openedStores = new Map<string, Promise<StoreApi<Texts>>>()

/**
 * A lesson's id has only the Latin letters and the digits of its title, so it does not tell titles
 * in other scripts apart.
 */
const toAnswersKey = ({ id, title }: Lesson) => (/[^ -~]/.test(title) ? `${id} ${title}` : id)

export function openAnswers(lesson: Lesson): Promise<StoreApi<Texts>> {
  const key = toAnswersKey(lesson)
  const itemName = handInTexts.answersItem(lesson.title)
  return openStore(key, itemName, async () => {
    for (const question of listQuestions(lesson))
      await moveEarlierAnswer(lesson.id, question, async (merge) => {
        const answers = await savedTexts.get(key)
        return savedTexts.put(key, itemName, { ...answers, [question]: merge(answers?.[question]) })
      })
  })
}

const openName = () =>
  openStore(NAME_KEY, handInTexts.nameItem, () =>
    moveEarlierName((name) => savedTexts.put(NAME_KEY, handInTexts.nameItem, { name })),
  )

function openStore(key: string, itemName: string, moveEarlierTexts: () => Promise<void>) {
  const opening = openedStores.get(key) ?? moveEarlierTexts().then(() => loadStore(key, itemName))
  openedStores.set(key, opening)
  return opening
}

async function loadStore(key: string, itemName: string): Promise<StoreApi<Texts>> {
  const storedTexts = await savedTexts.get(key)
  const store = createStore<Texts>(() => storedTexts ?? {})
  syncWithItem(store, {
    items: savedTexts,
    key,
    async save(texts) {
      if (Object.keys(texts).length > 0) return savedTexts.put(key, itemName, texts)
      await savedTexts.moveToTrash(key)
      return true
    },
    toState: (texts) => texts,
    onDeleted: () => store.setState({}, true),
  })
  return store
}

/** The answers to a lesson's questions. The component is suspended until they are loaded. */
export function useAnswers(lesson: Lesson): {
  getAnswer(question: string): string
  setAnswer(question: string, text: string): void
} {
  const store = use(openAnswers(lesson))
  const answers = useStore(store)
  return {
    getAnswer: (question) => (Object.hasOwn(answers, question) ? answers[question] : ''),
    setAnswer: (question, text) => store.setState({ [question]: text }),
  }
}

export function useStudentName(): [name: string, rename: (name: string) => void] {
  const store = use(openName())
  return [useStore(store).name ?? '', (name) => store.setState({ name })]
}

/**
 * Moves the name and the answers to a lesson to the trash, for the next student at this computer.
 * Can be undone.
 */
export async function clearStudentData(lesson: Lesson): Promise<void> {
  const stores = [await openName(), await openAnswers(lesson)]
  const previousTexts = stores.map((store) => store.getState())
  for (const store of stores) store.setState({}, true)
  offerUndo(handInTexts.save.forgotten, () => {
    for (const [i, store] of stores.entries()) store.setState(previousTexts[i])
  })
}
