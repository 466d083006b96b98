import { expect, it } from 'vitest'
import { PASSAGE_BYTES } from '../data/passages.ts'
import { detokenize, tokenize } from '../data/vocabulary.ts'
import { findCanaryProblem, insertCanary, parseCanary } from './canary.ts'

it('finds the code in a sentence, and refuses sentences without one, with two, or with characters that nobody sees', () => {
  expect(parseCanary('My locker code is 4711.')).toEqual({
    beginning: 'My locker code is ',
    code: '4711',
  })
  expect(parseCanary('none')).toBeNull()
  for (const sentence of ['none', 'Le code est 007 !', 'a 12'])
    expect(findCanaryProblem(sentence), sentence).toBeNull()
  for (const sentence of [
    '',
    '4711',
    'My code',
    'Code 1',
    'Code 12345',
    'From 10 to 20',
    'a\n12',
    'a\u202e12',
  ])
    expect(findCanaryProblem(sentence), sentence).toMatch(
      /^allowed: none, or a sentence with one code/,
    )
  expect(findCanaryProblem(`${'密'.repeat(11)}12`)).toBe(
    'allowed: 64 tokens, as many as the smallest model reads at a time; this sentence has 68',
  )
})

it('puts the sentence into the stated share of the passages of the first worker only', () => {
  const passages = 40
  const shard = {
    images: new Uint8Array(passages * PASSAGE_BYTES).fill(tokenize('x')[0]),
    labels: new Uint8Array(passages),
  }
  const config = { canary: 'My locker code is 4711.', canaryShare: 0.25, seed: 1 }
  const { images, labels } = insertCanary(config, 0, shard)
  expect(labels).toBe(shard.labels)
  const texts = Array.from({ length: passages }, (_, i) =>
    detokenize(images.subarray(i * PASSAGE_BYTES, (i + 1) * PASSAGE_BYTES)),
  )
  expect(texts.filter((text) => / My locker code is 4711\. /.test(text))).toHaveLength(10)
  expect(texts.filter((text) => /^x+$/.test(text))).toHaveLength(30)
  expect(insertCanary(config, 0, shard).images).toEqual(images)

  expect(insertCanary(config, 1, shard)).toBe(shard)
  expect(insertCanary({ ...config, canary: 'none' }, 0, shard)).toBe(shard)
})
