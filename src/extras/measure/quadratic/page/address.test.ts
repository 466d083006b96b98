import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { checkExperiment } from '../experiment.ts'
import { parseExperimentQuery, toExperimentQuery } from './address.ts'

const parse = (query: string) => parseExperimentQuery(new URLSearchParams(query))

it('an experiment survives a round trip through the URL', () => {
  const texts = { preset: 'large', k: '1,20', methods: 'gmc,cser', beta: '0.5' }
  expect(toExperimentQuery(texts)).toBe('?preset=large&methods=gmc,cser&k=1,20&beta=0.5')
  expect(parse(toExperimentQuery(texts))).toEqual({ texts, problems: [] })
  expect(toExperimentQuery({ k: '1', beta: '0.9' })).toBe('')
})

it('reports invalid fields, and keeps the others', () => {
  const { texts, problems } = parse('?k=7&beta=0.5&steps=many&color=red')
  expect(texts).toEqual({ beta: '0.5' })
  expect(problems.map(({ field }) => field)).toEqual(['color', 'k', 'steps'])
  expect(problems[1].message).toContain('got "7"; allowed: ')
})

it('any URL gives an experiment that can be run', async () => {
  const field = fc.constantFrom(
    'preset',
    'methods',
    'k',
    'beta',
    'learningRate',
    'steps',
    'seed',
    'x',
  )
  const text = fc.oneof(
    fc.string(),
    fc.constantFrom('plane', 'large', '1,50', 'gmc', '0.3', '1e400'),
  )
  await fc.assert(
    fc.property(fc.array(fc.tuple(field, text)), (entries) => {
      expect(
        checkExperiment(parseExperimentQuery(new URLSearchParams(entries)).texts).issues,
      ).toEqual([])
    }),
  )
})
