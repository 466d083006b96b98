import { expect, it } from 'vitest'
import { checkDraft } from './draft.ts'
import { fieldAdvice, fieldNote, issueText, numberNote } from './issue-text.ts'

const shown = (path: string, value: string) =>
  issueText(path, checkDraft({ [path]: value }).issues[path])

it('says what came and what is allowed, in words', () => {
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

it('says in the form only what to enter, because the field shows what came', () => {
  const advice = (path: string, value: string) =>
    fieldAdvice(path, checkDraft({ [path]: value }).issues[path])
  expect(advice('workers', '0')).toBe('Enter a whole number from 1 to 128.')
  expect(advice('batchSize', '')).toBe('Enter a whole number from 1 to 1,024.')
  expect(advice('learningRate', 'a;b')).toBe('Enter a number that is above 0 and at most 100.')
  expect(advice('learningRate', '1,000')).toBe('It can mean 1 or 1000, so write one of these.')
  expect(advice('dropRate', '50%')).toBe('Write 0.5 for 50 %.')
  expect(fieldAdvice('topology', 'got "chain"; GMC runs on: ring. It needs a ring')).toBe(
    'GMC runs on: ring. It needs a ring.',
  )
})

it('leaves alone what says more than the range, and what is about no field of the form', () => {
  expect(issueText('topology', 'got "chain"; GMC runs on: ring')).toBe(
    'got "chain"; GMC runs on: ring',
  )
  expect(issueText('foo', 'not a field of a run; left out')).toBe('not a field of a run; left out')
  expect(issueText('room', 'got "a b"; allowed: up to 40 letters')).toBe(
    'got "a b"; allowed: up to 40 letters',
  )
})

it('says what a number can mean, and how to write it', () => {
  expect(shown('learningRate', '1,000')).toBe(
    'got "1,000"; it can mean 1 or 1000, so write one of these',
  )
  expect(shown('dropRate', '50%')).toBe('got "50%"; write 0.5 for 50 %')
  expect(shown('steps', '2.500')).toBe('got "2.500"; for a whole number, write 2500')
  expect(numberNote('trainImages', '10.000')).toBe(
    'got "10.000", taken as 10; if you mean 10000, write 10000',
  )
  expect(fieldNote('trainImages', '10.000')).toBe('Taken as 10; if you mean 10000, write 10000.')
  expect(numberNote('learningRate', '0,005')).toBeNull()
  expect(numberNote('model', 'cnn')).toBeNull()
})
