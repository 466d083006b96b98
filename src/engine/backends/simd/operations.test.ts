// @module-tag long

import { describe } from 'vitest'
import { describeOperationsContract } from '../contract/index.fixture.ts'
import { createSimdTarget } from './target.fixture.ts'

describe('simd', () => describeOperationsContract(createSimdTarget('simd')))
