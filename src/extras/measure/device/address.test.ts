import { expect, it } from 'vitest'
import { parseMeasureRequest } from './address.ts'

it('reads the request from the URL, and reports invalid values', () => {
  const read = (query: string) => parseMeasureRequest(new URLSearchParams(query), ['cnn', 'vit'])
  expect(read('')).toEqual({
    request: { models: ['cnn', 'resnet20-gn', 'vit'], batch: 32, seconds: 3 },
    problems: [],
  })
  expect(read('models=vit&batch=128&seconds=0.5')).toEqual({
    request: { models: ['vit'], batch: 128, seconds: 0.5 },
    problems: [],
  })
  expect(read('models=gpt&batch=0&seconds=long')).toEqual({
    request: { models: ['cnn', 'resnet20-gn', 'vit'], batch: 32, seconds: 3 },
    problems: [
      'batch: got "0"; allowed: whole numbers, 1 to 1,024',
      'seconds: got "long"; allowed: numbers, above 0, at most 600',
      'models: got "gpt"; allowed: cnn, vit',
    ],
  })
})
