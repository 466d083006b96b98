import { expect, it } from 'vitest'
import { createStore } from 'zustand'
import { changeWithUndo, removeWithUndo } from './page-actions.ts'
import { useLab } from './store.ts'

const undo = () => useLab.getState().notice?.action?.onClick()

it('takes back the fields that an action has changed, and no others', () => {
  const store = createStore(() => ({ title: 'Gossip', summary: 'Rings' }))
  changeWithUndo(store, { title: '' }, 'The title is gone.')
  expect(store.getState().title).toBe('')
  expect(useLab.getState().notice?.text).toBe('The title is gone.')
  store.setState({ summary: 'Stars' })
  undo()
  expect(store.getState()).toEqual({ title: 'Gossip', summary: 'Stars' })
})

it('puts a removed item back in its place, and keeps what has happened to the others', () => {
  const store = createStore(() => ({ steps: ['a', 'b', 'c'] }))
  removeWithUndo(store, 'steps', 'b', 'The step was removed.')
  expect(store.getState().steps).toEqual(['a', 'c'])
  store.setState({ steps: ['A', 'c', 'd'] })
  undo()
  expect(store.getState().steps).toEqual(['A', 'b', 'c', 'd'])
})
