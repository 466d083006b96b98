// @module-tag long

import { describe } from 'vitest'
import { contract, operationsContract } from '../contract/index.fixture.ts'
import { hasFloat16Shaders } from '../gpu.ts'
import { targetOf } from './target.fixture.ts'

describe('wgsl', () => contract(targetOf('wgsl'), 'few'))
// Whole networks are compared in runner.browser.test.ts, because rounding errors grow from layer to
// layer.
describe.runIf(await hasFloat16Shaders())('wgsl-f16', () =>
  operationsContract(targetOf('wgsl-f16')),
)
