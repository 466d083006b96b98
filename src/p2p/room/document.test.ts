import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  applyDocumentDiff,
  createRoomDocument,
  diffDocuments,
  type RoomDocument,
  withDismissedTab,
  withoutTab,
  withTab,
} from './document.ts'
import { decodeMessage, encodeMessage } from './messages.ts'

const tab = { name: '', hidden: false, about: null }

const steps: ((document: RoomDocument, id: string, text: string) => RoomDocument)[] = [
  (document, id, name) => withTab(document, id, { ...tab, name }),
  withoutTab,
  withDismissedTab,
  (document, id) => ({ ...document, locked: id === 'tab-0' }),
  (document, id, text) => ({ ...document, plan: { [text]: id } }),
]

it('stays equal to the host’s, in the same order, at a tab that receives only the diffs', async () => {
  const step = fc.tuple(
    fc.constantFrom(...steps),
    fc.nat(5).map((n) => `tab-${n}`),
    fc.string({ maxLength: 5 }),
  )
  await fc.assert(
    fc.property(fc.array(fc.array(step, { maxLength: 6 })), (turns) => {
      let [host, other] = [
        createRoomDocument('tab-host', tab, null),
        createRoomDocument('tab-host', tab, null),
      ]
      for (const turn of turns) {
        const next = turn.reduce((document, [change, id, text]) => change(document, id, text), {
          ...host,
          number: host.number + 1,
        })
        const changes = diffDocuments(host, next)
        if (!changes) continue
        host = next
        const heard = decodeMessage(encodeMessage({ type: 'changes', changes }))
        other = (heard?.type === 'changes' && applyDocumentDiff(other, heard.changes)) || other
        expect(JSON.stringify(Object.entries(other.tabs))).toBe(
          JSON.stringify(Object.entries(host.tabs)),
        )
        expect(other).toEqual(JSON.parse(JSON.stringify(host)))
      }
    }),
  )
})

it('rejects diffs that the host cannot have sent', () => {
  const document = withTab(createRoomDocument('tab-host', tab, null), 'tab-a', tab)
  expect(diffDocuments(document, { ...document, number: 1, plan: null })).toBeNull()
  expect(applyDocumentDiff(document, { number: 1, gone: ['tab-a'], tabs: {} })?.tabs).toEqual({
    'tab-host': document.tabs['tab-host'],
  })
  expect(applyDocumentDiff(document, { number: 2, gone: ['tab-a'], tabs: {} })).toBeNull()
  expect(applyDocumentDiff(document, { number: 1, gone: ['tab-host'], tabs: {} })).toBeNull()
})
