/* Weight standardization, which is built from a device's vector operations, against its formula. */

import { expect, it } from 'vitest'
import { randomStream } from '../../base/random.ts'
import { sum } from '../../base/sums.ts'
import { ModelBuilder } from '../../models/builder.ts'
import type { Model } from '../../models/types.ts'
import { FilterStandardizer, listStandardizedFilters } from '../../models/weight-standardization.ts'
import { computeNumericalGradient, expectClose } from './float64.fixture.ts'
import { getTargetBackend, type Target } from './target.fixture.ts'
import { noise } from './trial.fixture.ts'

function buildSmallModel(weightStandardization: 'center' | 'full') {
  const builder = new ModelBuilder([4, 4, 3], { weightStandardization })
  const bias = { kind: 'constant', value: 0 } as const
  let x = builder.conv('centered', builder.input, {
    out: 3,
    kernel: 1,
    pad: 0,
    standardization: {},
  })
  x = builder.conv('first', x, { out: 5, kernel: 3, pad: 1, bias })
  x = builder.conv('single values', x, { out: 5, kernel: 1, pad: 0, groups: 5 })
  x = builder.conv('second', builder.groupNorm('norm', x, 1), { out: 18, kernel: 1, pad: 0 })
  builder.dense('head', builder.meanPool('pool', x), 2, { weight: bias, bias })
  return builder.build('small')
}

function standardizeByFormula(model: Model, parameters: ArrayLike<number>): Float64Array {
  const result = Float64Array.from(parameters)
  for (const { name, offset, size, shape } of model.parameters) {
    if (!/^(centered|first|second).weight/.test(name)) continue
    for (let filter = 0; filter < shape[3]; filter++) {
      const places = Array.from(
        { length: size / shape[3] },
        (_, k) => offset + filter + k * shape[3],
      )
      const mean = sum(places.map((at) => parameters[at])) / places.length
      const squares = sum(places.map((at) => (parameters[at] - mean) ** 2))
      const isScaled = model.extras.weightStandardization === 'full' && name !== 'centered.weight'
      const norm = isScaled ? Math.sqrt(squares + 1e-4) : 1
      for (const at of places) result[at] = (parameters[at] - mean) / norm
    }
  }
  return result
}

export function describeWeightStandardizationContract({ name }: Target): void {
  it.each(['center', 'full'] as const)(
    'weight standardization %s, and its gradient',
    async (kind) => {
      const model = buildSmallModel(kind)
      const random = randomStream(1, 'layers')
      const [parameters, outer] = [noise(random, model.size), noise(random, model.size)]
      const space = (await getTargetBackend(name)).vectors(model.size)
      const [x, g] = [space.allocate().write(parameters), space.allocate().write(outer)]
      const standardizer = new FilterStandardizer(space, listStandardizedFilters(model))
      const weights = standardizer.standardize(x)
      weights.backpropagate(g)

      const byFormula = (at: ArrayLike<number>) => standardizeByFormula(model, at)
      expectClose(await weights.values.read(), byFormula(parameters), 'weights')
      expectClose(
        await g.read(),
        computeNumericalGradient(byFormula, parameters, outer),
        'gradient',
      )
      expect(await x.read()).toEqual(parameters)
      for (const resource of [x, g, weights, standardizer]) resource.dispose()
    },
  )
}
