import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parseRunConfig } from '../settings/resolve.ts'
import { compareNames, joinNames, MAX_CLASSES, splitNames } from './class-names.ts'

describe('the names of classes as one text', () => {
  it('have quotes only where a comma or a quote could be misread', () => {
    expect(joinNames(['cat', 'a big dog'])).toBe('cat, a big dog')
    expect(joinNames(['cat, tabby', 'dog'])).toBe('"cat, tabby", dog')
    expect(splitNames('"cat, tabby",dog , "12"" disk"')).toEqual(['cat, tabby', 'dog', '12" disk'])
  })

  it('are read as they always were where no quotes are needed', () => {
    expect(splitNames('"cat","dog",5" nail,so-called "art"')).toEqual([
      '"cat"',
      '"dog"',
      '5" nail',
      'so-called "art"',
    ])
    expect(splitNames('"cat, dog')).toEqual(['"cat', 'dog'])
  })

  it('survive a round trip, whatever they contain', async () => {
    const name = fc
      .oneof(fc.string(), fc.string({ unit: fc.constantFrom('"', ',', ' ', 'a') }))
      .map((text) => text.trim())
    const names = fc.array(
      name.filter((name) => name !== ''),
      { minLength: 1 },
    )
    await fc.assert(
      fc.property(names, fc.constantFrom(',', ', '), (names, separator) => {
        expect(splitNames(joinNames(names, separator))).toEqual(names)
      }),
    )
  })
})

it('a run says how many classes it may have, and how long their names may be', () => {
  const own = (classNames: string[]) => () => parseRunConfig({ dataset: 'own', classNames })
  expect(own(['cat, tabby', 'x'.repeat(100)])).not.toThrow()
  expect(own(['cat', 'x'.repeat(101)])).toThrow(
    /^classNames: got "x+…"; allowed: 100 characters; this name has 101$/,
  )
  expect(own(Array.from({ length: MAX_CLASSES + 1 }, (_, i) => `c${i}`))).toThrow(
    `allowed: ${MAX_CLASSES} names; these are ${MAX_CLASSES + 1}`,
  )
})

describe('names are sorted', () => {
  it('in natural order, independently of the locale', () => {
    const sorted = [
      '-',
      '1',
      '2',
      '10',
      '10 b',
      '20250101120000000001',
      '20250101120000000002',
      'Äpfel',
      'Birne',
      'cat',
      'cat 2',
      'cat 10',
      'Dog',
      'eel',
    ]
    expect([...sorted].reverse().sort(compareNames)).toEqual(sorted)
    expect(['cat', 'Cat', '01', '1', 'e\u0301', 'é'].sort(compareNames)).toEqual([
      '01',
      '1',
      'Cat',
      'cat',
      'e\u0301',
      'é',
    ])
  })

  it('into the same order from any initial order', async () => {
    const name = fc.string({ unit: fc.constantFrom('0', '1', '2', 'a', 'B', 'b', 'é', '-', '~') })
    await fc.assert(
      fc.property(fc.array(name), fc.nat(), (names, seed) => {
        const turned = [
          ...names.slice(seed % (names.length + 1)),
          ...names.slice(0, seed % (names.length + 1)),
        ]
        expect(turned.reverse().sort(compareNames)).toEqual([...names].sort(compareNames))
      }),
    )
  })
})
