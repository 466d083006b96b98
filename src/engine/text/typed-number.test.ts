import { expect, it } from 'vitest'
import { readNumber } from './typed-number.ts'

it.each([
  ['0.005', 0.005],
  [' 12 ', 12],
  ['-1e-3', -0.001],
  ['0,005', 0.005],
  ['0,500', 0.5],
  ['1,5', 1.5],
  ['1,5e-3', 0.0015],
  ['1.000e-03', 0.001],
  ['12 500', 12_500],
  ['12\u202f500,5', 12_500.5],
  ['1\u00a0000\u00a0000', 1_000_000],
  ["1'000.5", 1_000.5],
  ['1’000', 1_000],
  ['10_000', 10_000],
  ['1,234.5', 1_234.5],
  ['1.234,5', 1_234.5],
  ['1.234.567', 1_234_567],
  ['1,234,567', 1_234_567],
  ['12,34,567', 1_234_567],
  ['0xff', 255],
  ['\uff10\uff0e\uff10\uff15', 0.05],
  ['\u2212\u0663\u066b\u0665', -3.5],
  ['\u0967\u0968', 12],
  ['\u200e42\u200f', 42],
])('reads %j as %d', (text, value) => {
  expect(readNumber(text)).toEqual({ value, note: null })
})

it.each(['', ' ', '.', ',', '1..5', '1,2,3', '1 00', '1 0000', '5 apples', '0,1, 0,5'])(
  'does not read %j as a number',
  (text) => {
    expect(readNumber(text)).toEqual({ value: null, note: null })
  },
)

it('reads an ambiguous number as programs and older versions do, and notes that', () => {
  expect(readNumber('1.000')).toEqual({
    value: 1,
    note: 'taken as 1; if you mean 1000, write 1000',
  })
  expect(readNumber('10.000', { integer: true })).toEqual({
    value: 10,
    note: 'taken as 10; if you mean 10000, write 10000',
  })
  expect(readNumber('1,000', { integer: true })).toEqual({
    value: 1_000,
    note: 'taken as 1000; if you mean 1, write 1',
  })
  // The other meaning would not be a whole number.
  expect(readNumber('2,500', { integer: true })).toEqual({ value: 2_500, note: null })
  // The other meaning would not be allowed.
  expect(readNumber('1.000', { max: 100 })).toEqual({ value: 1, note: null })
  expect(readNumber('1,000', { integer: true, min: 10 })).toEqual({ value: 1_000, note: null })
  // The lab writes numbers in this form itself.
  expect(readNumber('1.234')).toEqual({ value: 1.234, note: null })
})

it('refuses an ambiguous number if neither reading is likelier', () => {
  expect(readNumber('1,000')).toEqual({
    value: null,
    note: 'it can mean 1 or 1000, so write one of these',
  })
  expect(readNumber('-1,234')).toEqual({
    value: null,
    note: 'it can mean -1.234 or -1234, so write one of these',
  })
  expect(readNumber('2.500', { integer: true })).toEqual({
    value: null,
    note: 'for a whole number, write 2500',
  })
})

it('explains how to write a percentage', () => {
  expect(readNumber('50%')).toEqual({ value: null, note: 'write 0.5 for 50 %' })
  expect(readNumber('1,1 %')).toEqual({ value: null, note: 'write 0.011 for 1.1 %' })
  expect(readNumber('50%', { integer: true })).toEqual({
    value: null,
    note: 'expected a number without %',
  })
})
