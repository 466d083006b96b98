import { expect, it } from 'vitest'
import { checkDraft } from './draft.ts'
import {
  explainAmbiguousNumber,
  formatFieldAdvice,
  formatFieldIssue,
  formatFieldNote,
} from './issue-text.ts'

const shown = (path: string, value: string) =>
  formatFieldIssue(path, checkDraft({ [path]: value }).issues[path])

it('names the given value and the allowed values in words', () => {
  expect(shown('alpha', '-1')).toBe('got -1; allowed: numbers, 0.001 to 1,000,000')
  expect(shown('batchSize', '')).toBe('got nothing; allowed: whole numbers, 1 to 1,024')
  expect(shown('batchSize', '2.5')).toBe('got 2.5; allowed: whole numbers, 1 to 1,024')
  expect(shown('learningRate', 'a;b')).toBe('got "a;b"; allowed: numbers, above 0, at most 100')
  expect(shown('dataset', 'imagenet')).toBe(
    'got "imagenet"; allowed: shapes10, cifar10, cifar100, mnist, fashion-mnist, emnist-balanced, emnist-letters, emnist-digits, emnist-mnist, emnist-byclass, emnist-bymerge, speeches, own, own-texts, own-table',
  )
  expect(shown('topology', 'rng')).toBe(
    'got "rng"; allowed: ring, complete, torus, exponential, chain, star, one-peer-exponential, random-matching, base-2, kautz, own-graph. Did you mean ring?',
  )
})

it('says only what to enter beside a field, which shows the given value', () => {
  const advice = (path: string, value: string) =>
    formatFieldAdvice(path, checkDraft({ [path]: value }).issues[path])
  expect(advice('workers', '0')).toBe('Enter a whole number from 1 to 128.')
  expect(advice('batchSize', '')).toBe('Enter a whole number from 1 to 1,024.')
  expect(advice('learningRate', 'a;b')).toBe('Enter a number that is above 0 and at most 100.')
  expect(advice('learningRate', '1,000')).toBe('It can mean 1 or 1000, so write one of these.')
  expect(advice('dropRate', '50%')).toBe('Write 0.5 for 50 %.')
  expect(formatFieldAdvice('topology', 'got "chain"; GMC runs on: ring. It needs a ring')).toBe(
    'GMC runs on: ring. It needs a ring.',
  )
})

it('leaves a message unchanged if it says more than the range, or is not about a field', () => {
  expect(formatFieldIssue('topology', 'got "chain"; GMC runs on: ring')).toBe(
    'got "chain"; GMC runs on: ring',
  )
  expect(formatFieldIssue('foo', 'not a field of a run; left out')).toBe(
    'not a field of a run; left out',
  )
  expect(formatFieldIssue('room', 'got "a b"; allowed: up to 40 letters')).toBe(
    'got "a b"; allowed: up to 40 letters',
  )
})

it('explains an ambiguous number, and how to write it', () => {
  expect(shown('learningRate', '1,000')).toBe(
    'got "1,000"; it can mean 1 or 1000, so write one of these',
  )
  expect(shown('dropRate', '50%')).toBe('got "50%"; write 0.5 for 50 %')
  expect(shown('steps', '2.500')).toBe('got "2.500"; for a whole number, write 2500')
  expect(explainAmbiguousNumber('trainImages', '10.000')).toBe(
    'got "10.000", taken as 10; if you mean 10000, write 10000',
  )
  expect(formatFieldNote('trainImages', '10.000')).toBe(
    'Taken as 10; if you mean 10000, write 10000.',
  )
  expect(explainAmbiguousNumber('learningRate', '0,005')).toBeNull()
  expect(explainAmbiguousNumber('model', 'cnn')).toBeNull()
})
