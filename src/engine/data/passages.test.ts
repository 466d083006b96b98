import { expect, it } from 'vitest'
import {
  buildAllWindowsBatch,
  buildNextTokenBatch,
  countWindowStarts,
  createPassageSplitter,
  PASSAGE_BYTES,
  splitIntoPassages,
} from './passages.ts'

/** Two passages whose bytes count up, from 0 and from 100. */
const passages = Uint8Array.from(
  { length: 2 * PASSAGE_BYTES },
  (_, i) => (i % PASSAGE_BYTES) + (i < PASSAGE_BYTES ? 0 : 100),
)

it('takes a window of each passage, with the next tokens as labels', () => {
  const { images, labels } = buildNextTokenBatch(passages, [5, 252], 4)
  if (images instanceof Float32Array) throw new TypeError('expected stored images')
  expect([...images.bytes]).toEqual([5, 6, 7, 8, 96, 97, 98, 99])
  expect([...labels]).toEqual([6, 7, 8, 9, 97, 98, 99, 100])
  expect([...images.crops]).toEqual([0, 0, 0, 0, 0, 0])
  expect([...images.table]).toEqual([...Array(256).keys()])
  expect(countWindowStarts(4)).toBe(253)
})

it('cuts passages so that each byte but the first is predicted once', () => {
  const { images, labels } = buildAllWindowsBatch(passages, 64)
  if (images instanceof Float32Array) throw new TypeError('expected stored images')
  expect([...images.bytes]).toEqual([...passages.subarray(0, 256), ...passages.subarray(257, 513)])
  expect([...labels]).toEqual([...passages.subarray(1, 257), ...passages.subarray(258, 514)])
})

it('cuts a text that comes in pieces as it cuts a whole one', () => {
  const text = 'The ships of the nation, and 4711 Möwen über dem Wasser. '.repeat(30)
  for (const size of [1, 2, 7, 500]) {
    const write = createPassageSplitter()
    const pieces: Uint8Array[] = []
    for (let from = 0; from < text.length; from += size)
      pieces.push(write(text.slice(from, from + size)))
    expect(Buffer.concat([...pieces, write('', true)]), String(size)).toEqual(
      Buffer.from(splitIntoPassages(text)),
    )
  }
})
