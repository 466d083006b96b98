import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { countCharacters, createDetokenizer, detokenize, tokenize } from './vocabulary.ts'

it('any text survives a round trip, and its characters are counted correctly', async () => {
  const texts = fc.string({ unit: 'grapheme', maxLength: 40 })
  await fc.assert(
    fc.property(texts, (text) => {
      expect(detokenize(tokenize(text))).toBe(text)
      expect(countCharacters(tokenize(text))).toBe([...text].length)
    }),
    { seed: 1, numRuns: 500 },
  )
})

it('pieces of words take one token, digits one each, and other characters two for each byte', () => {
  expect(tokenize(' the')).toHaveLength(1)
  expect(tokenize('4711')).toEqual(Uint8Array.from('4711', (digit) => digit.charCodeAt(0)))
  expect(tokenize('ä')).toHaveLength(4)
  expect(detokenize(tokenize('\ufeffa'))).toBe('\ufeffa')
  expect(
    tokenize('My fellow citizens, the people of this country have the right to know.').length,
  ).toBeLessThan(40)
})

it('a character that is cut off does not corrupt the rest', () => {
  const tokens = tokenize('ä the')
  expect([1, 2, 3].map((from) => detokenize(tokens.subarray(from)))).toEqual([
    '\ufffd\ufffd the',
    '\ufffd the',
    '\ufffd the',
  ])
  expect(detokenize(tokenize('the ä').subarray(0, -1))).toBe('the ')
  expect(
    Array.from({ length: 256 }, (_, token) => detokenize(Uint8Array.of(token))).every(
      (text) => text.length < 7,
    ),
  ).toBe(true)
})

it('the detokenizer returns a character as soon as it is complete', () => {
  expect(Array.from(tokenize('ä!'), createDetokenizer())).toEqual(['', '', '', 'ä', '!'])
})
