import { expect, it } from 'vitest'
import { shapes10 } from '../data/shapes10.ts'
import { ModelBuilder } from '../models/builder.ts'
import { buildModel } from '../models/index.ts'
import type { Model } from '../models/types.ts'
import { compilePlan } from './compile.ts'
import { pairFusableOperations } from './pairs.ts'

/** Counts each kind of pair in a training step. */
function pairsOf(model: Model): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const [first, second] of pairFusableOperations(compilePlan(model, 2, 'gradient').operations))
    if (second) counts[`${first.op}, ${second.op}`] = (counts[`${first.op}, ${second.op}`] ?? 0) + 1
  return counts
}

it('pairs convolutions with the normalization behind them, also past a shortcut, and matrix products with GELU', () => {
  // Backward, 3 normalizations have no partner: the last one gets its gradient from a pool, and
  // those of the two shortcuts get theirs from another normalization.
  const [resnet, vit] = (['resnet20-gn', 'vit'] as const).map((name) =>
    pairsOf(buildModel(name, shapes10.manifest)),
  )
  expect(resnet).toEqual({ 'conv, group-norm': 21, 'conv-input-gradient, group-norm-gradient': 18 })
  expect(vit).toEqual({ 'conv, gelu': 4, 'conv-input-gradient, gelu-gradient': 4 })
})

it('still writes a gradient that another operation reads', () => {
  const g = new ModelBuilder([32, 32, 3])
  const norms = ['a', 'b'].map((name) =>
    g.relu(
      name,
      g.groupNorm(
        `${name}.norm`,
        g.conv(`${name}.conv`, g.input, { out: 2, kernel: 1, pad: 0 }),
        1,
      ),
    ),
  )
  g.conv('end', g.add('sum', norms[0], norms[1]), { out: 2, kernel: 1, pad: 0 })
  expect(pairsOf(g.build('shared'))).toEqual({ 'conv, group-norm': 2 })
})

it('does not pair a convolution with a normalization that adds it as its residual', () => {
  const g = new ModelBuilder([32, 32, 3])
  const x = g.conv('conv', g.input, { out: 4, kernel: 1, pad: 0 })
  g.meanPool('pool', g.relu('relu', g.add('sum', g.groupNorm('norm', x, 1), x)))
  expect(pairsOf(g.build('own residual'))).toEqual({})
})
