import fc from 'fast-check'
import { expect, it } from 'vitest'
import { charactersIn, textOf, tokenReader, tokensOf } from './vocabulary.ts'

it('any text is the same again after it was encoded, with as many characters', () => {
  const texts = fc.string({ unit: 'grapheme', maxLength: 40 })
  fc.assert(
    fc.property(texts, (text) => {
      expect(textOf(tokensOf(text))).toBe(text)
      expect(charactersIn(tokensOf(text))).toBe([...text].length)
    }),
    { seed: 1, numRuns: 500 },
  )
})

it('pieces of words take one token, digits one each, and other characters two for each byte', () => {
  expect(tokensOf(' the')).toHaveLength(1)
  expect(tokensOf('4711')).toEqual(Uint8Array.from('4711', (digit) => digit.charCodeAt(0)))
  expect(tokensOf('ä')).toHaveLength(4)
  expect(textOf(tokensOf('\ufeffa'))).toBe('\ufeffa')
  expect(
    tokensOf('My fellow citizens, the people of this country have the right to know.').length,
  ).toBeLessThan(40)
})

it('what is cut off does not spoil the rest', () => {
  const tokens = tokensOf('ä the')
  expect([1, 2, 3].map((from) => textOf(tokens.subarray(from)))).toEqual([
    '\ufffd\ufffd the',
    '\ufffd the',
    '\ufffd the',
  ])
  expect(textOf(tokensOf('the ä').subarray(0, -1))).toBe('the ')
  expect(
    Array.from({ length: 256 }, (_, token) => textOf(Uint8Array.of(token))).every(
      (text) => text.length < 7,
    ),
  ).toBe(true)
})

it('a reader returns a character as soon as it is complete', () => {
  expect(Array.from(tokensOf('ä!'), tokenReader())).toEqual(['', '', '', 'ä', '!'])
})
