// @module-tag long

import { describe } from 'vitest'
import { describeBackendContract, describeOperationsContract } from '../contract/index.fixture.ts'
import { hasFloat16Shaders } from '../gpu.ts'
import { createWgslTarget } from './target.fixture.ts'

describe('wgsl', () => describeBackendContract(createWgslTarget('wgsl'), 'few'))
// Whole networks are compared in runner.browser.test.ts, because rounding errors grow from layer to
// layer.
describe.runIf(await hasFloat16Shaders())('wgsl-f16', () =>
  describeOperationsContract(createWgslTarget('wgsl-f16')),
)
