// @module-tag long

import { describe } from 'vitest'
import { operationsContract } from '../contract/index.fixture.ts'
import { targetOf } from './target.fixture.ts'

describe('simd', () => operationsContract(targetOf('simd')))
