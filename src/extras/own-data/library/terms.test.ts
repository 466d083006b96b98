import { expect, test } from 'vitest'
import { parseTerms } from './terms.ts'

test('a largest epsilon implies differential privacy', () => {
  expect(parseTerms({})).toEqual({
    secureAggregation: true,
    differentialPrivacy: false,
    maxEpsilon: 4,
  })
  expect(parseTerms({ maxEpsilon: 2 })).toMatchObject({ differentialPrivacy: true, maxEpsilon: 2 })
})

test.each([
  [
    { epsilon: 2 },
    /terms: got "epsilon"; allowed: secureAggregation, differentialPrivacy, maxEpsilon/,
  ],
  [{ differentialPrivacy: 'yes' }, /terms.differentialPrivacy: got "yes"; allowed: true, false/],
  [{ maxEpsilon: 0 }, /terms.maxEpsilon: got 0; allowed: 0.1 to 100/],
  [{ maxEpsilon: 2, differentialPrivacy: false }, /none without differential privacy/],
  ['dp', /terms: got "dp"; allowed: an object/],
])('the terms %j are refused, so that the data does not train without them', (terms, message) => {
  expect(() => parseTerms(terms)).toThrow(message)
})
