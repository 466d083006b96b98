import { expect, it } from 'vitest'
import {
  type Examples,
  type Provenance,
  resolveConfig,
  type TrainedModel,
} from '../../engine/index.ts'
import { refuseLeakedTests } from './leaked-tests.ts'
import type { PartitionedUserData } from './types.ts'

const ownImages = { dataset: 'own', classNames: ['cat', 'dog'] }
const shard: Examples = { images: new Uint8Array(), labels: new Uint8Array() }

const check = (settings: object, userData?: PartitionedUserData, provenance?: Provenance) => () =>
  refuseLeakedTests({ config: resolveConfig(settings).config, origins: {}, notes: [], userData }, {
    provenance,
  } as TrainedModel)

it('refuses to hold out examples that the parent model has trained on', () => {
  const parent = { dataset: 'shapes10', heldOutImages: 100 }
  expect(check({ dataset: 'shapes10', heldOutImages: 200 }, undefined, parent)).toThrow(
    '--held-out-images: got 200; allowed: at most 100',
  )
  expect(check({ dataset: 'shapes10', heldOutImages: 100 }, undefined, parent)).not.toThrow()
  expect(check({ dataset: 'cifar10', heldOutImages: 200 }, undefined, parent)).not.toThrow()

  const settings = { ...ownImages, heldOutImages: 20 }
  const userData = { shards: [shard], provenance: { fingerprint: 'same' } }
  expect(check(settings, userData, { dataset: 'own', fingerprint: 'same' })).toThrow('at most 0')
  expect(check(settings, userData, { dataset: 'own', fingerprint: 'other' })).toThrow('at most 0')
})

it('refuses overlapping shards of own images, unless test examples are given', () => {
  const indices = '[[0, 1, 2, 3, 4], [4, 5, 6, 7, 8]]'
  const settings = { ...ownImages, partition: 'own-indices', indices, batchSize: 2 }
  expect(check(settings, { shards: [shard], provenance: {} })).toThrow('1 indices are in several')
  const testedShard = { ...shard, isTest: new Uint8Array() }
  expect(check(settings, { shards: [testedShard], provenance: {} })).not.toThrow()
})
