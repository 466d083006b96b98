import { textModelNames } from '../../models/gpt.ts'
import { describeAttentionContract } from './attention.fixture.ts'
import { describeConvContract } from './conv.fixture.ts'
import { describeCopyContract } from './copy.fixture.ts'
import { describeCrossEntropyContract } from './cross-entropy.fixture.ts'
import { describeGradientContract } from './gradient.fixture.ts'
import { describeNetworksContract } from './networks.fixture.ts'
import { describeNormalizationContract } from './normalization.fixture.ts'
import { describePairsContract } from './pairs.fixture.ts'
import { describePointwiseContract } from './pointwise.fixture.ts'
import { describePoolContract } from './pool.fixture.ts'
import { describePytorchContract } from './pytorch.fixture.ts'
import type { Target } from './target.fixture.ts'
import { describeTokensContract } from './tokens.fixture.ts'
import { describeVectorContract } from './vector.fixture.ts'
import { describeWeightStandardizationContract } from './weight-standardization.fixture.ts'

/**
 * Tests whole networks and vectors on a device of the compiled engine.
 * @param networks `few` for all devices but one, because a network becomes the same operations on
 * each
 */
export function describeBackendContract(target: Target, networks: 'all' | 'few'): void {
  describePytorchContract(
    target.name,
    networks === 'all' ? [...textModelNames, 'resnet20-evonorm'] : ['gpt-tiny', 'resnet20-evonorm'],
  )
  describeNetworksContract(target, networks)
  if (networks === 'all') describeGradientContract(target)
  describeVectorContract(target)
  describeWeightStandardizationContract(target)
}

/**
 * Tests each operation of a plan, and the pairs of operations that a device can compute at once. It
 * is quick enough for `npm test`.
 */
export function describeOperationsContract(target: Target): void {
  describeAttentionContract(target)
  describeConvContract(target)
  describeCopyContract(target)
  describeCrossEntropyContract(target)
  describeNormalizationContract(target)
  describePairsContract(target)
  describePointwiseContract(target)
  describePoolContract(target)
  describeTokensContract(target)
}
