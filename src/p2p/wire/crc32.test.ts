import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { crc32, crc32ByTable } from './crc32.ts'

test('gives the check value of the standard', () => {
  expect(crc32(new TextEncoder().encode('123456789'))).toBe(0xcbf43926)
  expect(crc32(new Uint8Array(0))).toBe(0)
  expect(crc32(new TextEncoder().encode('The quick brown fox jumps over the lazy dog'))).toBe(
    0x414fa339,
  )
})

test('is the same in pieces as at once, in Node and in browsers', async () => {
  await fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: 100 }),
      fc.uint8Array({ maxLength: 100 }),
      (first, second) => {
        expect(crc32ByTable(second, crc32ByTable(first))).toBe(crc32(second, crc32(first)))
        expect(crc32(second, crc32(first))).toBe(crc32(new Uint8Array([...first, ...second])))
      },
    ),
  )
})
