import { expect, it } from 'vitest'
import { computePartitionsDigest, EXPECTED_DIGEST } from './partition-digest.fixture.ts'

it('a browser draws the same shards as Node', () =>
  expect(computePartitionsDigest()).toBe(EXPECTED_DIGEST))
