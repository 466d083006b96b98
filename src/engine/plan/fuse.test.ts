import { describe, expect, it } from 'vitest'
import { shapes10 } from '../data/shapes10.ts'
import { ModelBuilder } from '../models/builder.ts'
import { buildModel, modelNames } from '../models/index.ts'
import type { Layer, Model } from '../models/types.ts'
import { fuseLayers } from './fuse.ts'

const count = ({ nodes }: Model, ...ops: Layer['op'][]) =>
  nodes.filter(({ layer }) => ops.includes(layer.op)).length

describe('fusion', () => {
  it.each(modelNames)(
    '%s: every ReLU is fused into its normalization, and every sum into the preceding normalization or dense layer',
    (name) => {
      const model = buildModel(name, shapes10.manifest)
      const steps = fuseLayers(model)
      const merged = steps.filter(({ relu }) => relu)
      const alone = steps.filter(({ node }) => node.layer.op === 'relu')
      // A dense layer takes a sum, but no ReLU.
      const merging = ['group-norm', 'batch-norm', ...(count(model, 'conv') > 0 ? ['add'] : [])]
      for (const { node } of alone)
        expect(merging).not.toContain(model.nodes[node.inputs[0]].layer.op)
      expect(merged).toHaveLength(count(model, 'relu') - alone.length)
      expect(
        merged
          .map(({ node }) => node.layer.op)
          .filter((op) => op !== 'group-norm' && op !== 'batch-norm'),
      ).toEqual([])
      const residuals = steps.filter(({ residual }) => residual !== null)
      // EvoNorm is its own activation, so no ReLU follows a sum, which then stays a step of its
      // own.
      expect(residuals).toHaveLength(count(model, 'evo-norm') > 0 ? 0 : count(model, 'add'))
      expect(steps).toHaveLength(model.nodes.length - merged.length - residuals.length)
    },
  )

  it('gives a fused normalization the name and position of the node that it absorbs', () => {
    const g = new ModelBuilder([32, 32, 3])
    const norm = g.groupNorm('norm', g.input, 1)
    const other = g.maxPool('other', g.input, 1)
    const relu = g.relu('relu', g.add('sum', other, norm))
    const model = g.build('residual')
    expect(fuseLayers(model)).toEqual([
      { node: model.nodes[0], inputs: [], residual: null, relu: false, output: g.input },
      { node: model.nodes[other], inputs: [g.input], residual: null, relu: false, output: other },
      { node: model.nodes[norm], inputs: [g.input], residual: other, relu: true, output: relu },
    ])
  })

  it('does not fuse a normalization or a sum that has another consumer', () => {
    const g = new ModelBuilder([32, 32, 3])
    const norm = g.groupNorm('norm', g.input, 1)
    const relu = g.relu('relu', norm)
    const sum = g.add('sum', g.groupNorm('norm2', relu, 1), norm)
    g.add('end', g.relu('relu2', sum), sum)
    const model = g.build('shared')
    expect(
      fuseLayers(model).map(({ node, relu, residual }) => [node.name, relu, residual]),
    ).toEqual(model.nodes.map(({ name }) => [name, false, null]))
  })
})
