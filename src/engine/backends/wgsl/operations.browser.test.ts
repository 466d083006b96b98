import { describe } from 'vitest'
import { describeOperationsContract } from '../contract/index.fixture.ts'
import { createWgslTarget } from './target.fixture.ts'

describe('wgsl', () => describeOperationsContract(createWgslTarget('wgsl')))
