import { textModelNames } from '../../models/gpt.ts'
import { attentionContract } from './attention.fixture.ts'
import { convContract } from './conv.fixture.ts'
import { copyContract } from './copy.fixture.ts'
import { crossEntropyContract } from './cross-entropy.fixture.ts'
import { gradientContract } from './gradient.fixture.ts'
import { networksContract } from './networks.fixture.ts'
import { normalizationContract } from './normalization.fixture.ts'
import { pairsContract } from './pairs.fixture.ts'
import { pointwiseContract } from './pointwise.fixture.ts'
import { poolContract } from './pool.fixture.ts'
import { pytorchContract } from './pytorch.fixture.ts'
import type { Target } from './target.fixture.ts'
import { tokensContract } from './tokens.fixture.ts'
import { vectorContract } from './vector.fixture.ts'

/**
 * Tests whole networks and vectors on a device of the compiled engine.
 * @param networks `few` for all devices but one, because a network becomes the same operations on
 * each
 */
export function contract(target: Target, networks: 'all' | 'few'): void {
  pytorchContract(
    target.name,
    networks === 'all' ? [...textModelNames, 'resnet20-evonorm'] : ['gpt-tiny', 'resnet20-evonorm'],
  )
  networksContract(target, networks)
  if (networks === 'all') gradientContract(target)
  vectorContract(target)
}

/**
 * Tests each operation of a plan, and the pairs of operations that a device can compute at once. It
 * is quick enough for `npm test`.
 */
export function operationsContract(target: Target): void {
  attentionContract(target)
  convContract(target)
  copyContract(target)
  crossEntropyContract(target)
  normalizationContract(target)
  pairsContract(target)
  pointwiseContract(target)
  poolContract(target)
  tokensContract(target)
}
