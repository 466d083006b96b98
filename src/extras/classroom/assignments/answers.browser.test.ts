import { expect, test, vi } from 'vitest'
import { SavedItems } from '../../../app/api/lab.ts'
import { parseLesson } from '../../../app/api/lessons.ts'
import { CONFIG_VERSION } from '../../../engine/index.ts'
import { openAnswers } from './answers.ts'

const items = new SavedItems<Record<string, string>>('answers')

const createAssignment = (id: string, title: string) =>
  parseLesson({
    version: CONFIG_VERSION,
    id,
    title,
    summary: title,
    steps: [{ title, text: [title], questions: ['Why?', 'How?'] }],
  })

test('assignments whose titles are in other scripts have their own answers', async () => {
  const first = await openAnswers(createAssignment('lesson', 'Первое задание'))
  first.setState({ 'Why?': 'Потому.' })
  const second = await openAnswers(createAssignment('lesson', '第二个作业'))
  expect(second.getState()).toEqual({})
  await vi.waitFor(
    async () =>
      expect((await items.list()).map(({ name }) => name)).toContain('Answers to “Первое задание”'),
    10_000,
  )
  await items.remove('lesson Первое задание')
})

test('answers of an earlier release are added to the stored ones, which then follow the database', async () => {
  await items.put('moved', 'Moved', { 'Why?': 'Written here.', 'How?': 'Moved before.' })
  localStorage.setItem('tabswarm-answer moved Why?', 'Written in an old tab.')
  localStorage.setItem('tabswarm-answer moved How?', 'Moved before.')
  const answers = await openAnswers(createAssignment('moved', 'Moved'))
  const merged = { 'Why?': 'Written here.\n\nWritten in an old tab.', 'How?': 'Moved before.' }
  expect([answers.getState(), await items.get('moved')]).toEqual([merged, merged])
  expect(localStorage.getItem('tabswarm-answer moved Why?')).toBeNull()

  await items.put('moved', 'Moved', { 'Why?': 'From another tab.' })
  await vi.waitFor(
    () => expect(answers.getState()).toEqual({ 'Why?': 'From another tab.' }),
    10_000,
  )
  await items.moveToTrash('moved')
  await vi.waitFor(() => expect(answers.getState()).toEqual({}), 10_000)
  await items.remove('moved')
})
