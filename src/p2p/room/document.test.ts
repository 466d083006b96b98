import fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  changesOf,
  founded,
  type RoomDocument,
  withChanges,
  withDismissed,
  withoutTab,
  withTab,
} from './document.ts'
import { decodeMessage, encodeMessage } from './messages.ts'

const tab = { name: '', hidden: false, about: null }

const steps: ((document: RoomDocument, id: string, text: string) => RoomDocument)[] = [
  (document, id, name) => withTab(document, id, { ...tab, name }),
  withoutTab,
  withDismissed,
  (document, id) => ({ ...document, locked: id === 'tab-0' }),
  (document, id, text) => ({ ...document, plan: { [text]: id } }),
]

it('is the same at a tab that has heard of the changes only, in the same order', () => {
  const step = fc.tuple(
    fc.constantFrom(...steps),
    fc.nat(5).map((n) => `tab-${n}`),
    fc.string({ maxLength: 5 }),
  )
  fc.assert(
    fc.property(fc.array(fc.array(step, { maxLength: 6 })), (turns) => {
      let [host, other] = [founded('tab-host', tab, null), founded('tab-host', tab, null)]
      for (const turn of turns) {
        const next = turn.reduce((document, [change, id, text]) => change(document, id, text), {
          ...host,
          number: host.number + 1,
        })
        const changes = changesOf(host, next)
        if (!changes) continue
        host = next
        const heard = decodeMessage(encodeMessage({ type: 'changes', changes }))
        other = (heard?.type === 'changes' && withChanges(other, heard.changes)) || other
        expect(JSON.stringify(Object.entries(other.tabs))).toBe(
          JSON.stringify(Object.entries(host.tabs)),
        )
        expect(other).toEqual(JSON.parse(JSON.stringify(host)))
      }
    }),
  )
})

it('changes only as its host can have changed it', () => {
  const document = withTab(founded('tab-host', tab, null), 'tab-a', tab)
  expect(changesOf(document, { ...document, number: 1, plan: null })).toBeNull()
  expect(withChanges(document, { number: 1, gone: ['tab-a'], tabs: {} })?.tabs).toEqual({
    'tab-host': document.tabs['tab-host'],
  })
  expect(withChanges(document, { number: 2, gone: ['tab-a'], tabs: {} })).toBeNull()
  expect(withChanges(document, { number: 1, gone: ['tab-host'], tabs: {} })).toBeNull()
})
