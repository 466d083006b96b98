/*
 * The step between a plan and the CPU: for each operation of a plan, which compiled function to
 * call, and with which addresses.
 */

import { dropoutOf } from '../../models/dropout.ts'
import type { AttentionMask } from '../../models/types.ts'
import { mergedAxes, volumeOf } from '../../plan/boxes.ts'
import {
  type Fold,
  type Norm,
  type Operation,
  type OperationOf,
  type Region,
  sourceOf,
} from '../../plan/operations.ts'
import { activationOf } from './activation.ts'
import { convolutionFor, inWindow } from './convolutions.ts'
import type { Kernels } from './heap.ts'

/** Addresses that can differ in every call. */
export interface Places {
  parameters: number
  gradient: number
  state: number
  scratch: number
}

/** Addresses that never change. */
export interface Layout {
  of(region: Region): number
  labels: number
  pixels: number
  crops: number
  seeds: number
  table: number
  /** of the model's frozen base, if it has one */
  base?: number
  /** of the vector of folded parameters, if the plan has one */
  folded?: number
}

/** An operation that is bound to its memory. */
export interface BoundOperation {
  /** number of floats that it needs in `Places.scratch` */
  scratch?: number
  run(at: Places): void
}

/** The kernels take a mask as its number in this list. */
const masks: AttentionMask[] = ['none', 'self', 'later']

type Maker<K extends Operation['op']> = (
  operation: OperationOf<K>,
  k: Kernels,
  layout: Layout,
) => BoundOperation

/** For each operation of a plan, how it calls the kernels. */
const makers: { [K in Operation['op']]: Maker<K> } = {
  images: ({ shape: { batch, height, width, channels }, x }, k, { of, pixels, crops, table }) => ({
    run: () => k.pictures(pixels, crops, table, of(x), batch, height, width, channels),
  }),

  conv({ shape, x, weight, bias, addend, relu = false, y }, k, { of }) {
    const { scratch, forward } = convolutionFor(shape, k)
    return {
      scratch: scratch.forward,
      run({ parameters, scratch }) {
        forward(
          of(x),
          parameters + 4 * weight.offset,
          bias ? parameters + 4 * bias.offset : 0,
          addend ? of(addend) : 0,
          relu,
          of(y),
          scratch,
        )
      },
    }
  },

  'conv-input-gradient'({ shape, dy, weight, addend, mask, dx }, k, { of }) {
    const { scratch, inputGradient } = convolutionFor(shape, k)
    return {
      scratch: scratch.inputGradient,
      run: ({ parameters, scratch }) =>
        inputGradient(
          of(dy),
          parameters + 4 * weight.offset,
          addend ? of(addend) : 0,
          mask ? of(mask) : 0,
          of(dx),
          scratch,
        ),
    }
  },

  'conv-filter-gradient'({ shape, x, dy, weight, bias }, k, { of }) {
    const { scratch, filterGradient } = convolutionFor(shape, k)
    return {
      scratch: scratch.filterGradient,
      run({ gradient, scratch }) {
        filterGradient(
          of(x),
          of(dy),
          gradient + 4 * weight.offset,
          bias?.isFolded ? gradient + 4 * bias.offset : 0,
          scratch,
        )
        // Stored runs depend on the order of this sum.
        if (bias && !bias.isFolded)
          k.sumPositions(of(dy), 0, gradient + 4 * bias.offset, 1, dy.size / bias.size, bias.size)
      },
    }
  },

  whiten: ({ shape: { batch, height, width, channels }, filters, x, y }, k, { of }) => ({
    run: ({ state }) =>
      k.whiten(
        of(x),
        state + 4 * filters.offset,
        of(y),
        batch,
        height,
        width,
        channels,
        y.size / (batch * height * width),
      ),
  }),

  'group-norm': ({ groups, ...norm }, k, layout) =>
    normalization(norm, [norm.shape.batch, norm.shape.positions, groups], k, layout),

  'group-norm-gradient': ({ groups, ...norm }, k, layout) =>
    normalizationGradient(norm, [norm.shape.batch, norm.shape.positions, groups], k, layout),

  // The kernels see the whole batch as one image, and each channel as a group.
  'batch-norm'({ from, update, mean, variance, ...norm }, k, layout) {
    const { shape, epsilon, statistics } = norm
    const { channels } = shape
    const count = shape.batch * shape.positions
    const apply = normalization(norm, [1, count, channels], k, layout, from === 'batch')
    return {
      scratch: apply.scratch,
      run(at) {
        const [means, variances] = [at.state + 4 * mean.offset, at.state + 4 * variance.offset]
        if (from === 'running')
          k.runningStatistics(means, variances, layout.of(statistics), channels, epsilon)
        apply.run(at)
        if (update)
          k.moveRunning(layout.of(statistics), means, variances, channels, count, epsilon, update)
      },
    }
  },

  'batch-norm-gradient': ({ from, ...norm }, k, layout) =>
    normalizationGradient(
      norm,
      [1, norm.shape.batch * norm.shape.positions, norm.shape.channels],
      k,
      layout,
      from === 'running',
    ),

  fold: (fold, k, { folded = 0 }) =>
    folding(fold, k, ({ parameters }, statistics, ...sizes) => {
      const [filter, , bias] = tensorsAt(folded, fold)
      k.fold(...tensorsAt(parameters, fold), statistics, filter, bias, ...sizes)
    }),

  'fold-gradient': (fold, k) =>
    folding(fold, k, ({ parameters, gradient }, statistics, ...sizes) => {
      const [filter, scale] = tensorsAt(parameters, fold)
      k.foldGradient(
        filter,
        scale,
        statistics,
        ...tensorsAt(gradient, fold),
        fold.shift ? gradient + 4 * fold.shift.offset : 0,
        ...sizes,
      )
    }),

  'tied-gradient': ({ parameter: { offset, size }, aside, adds }, k, { of }) => ({
    run({ gradient }) {
      const own = gradient + 4 * offset
      if (!adds) k.fillWith(of(aside), 0, size)
      k.add(own, of(aside), adds ? own : of(aside), size)
    },
  }),

  'layer-norm': ({ rows, columns, epsilon, scale, bias, x, y, statistics }, k, { of }) => ({
    run({ parameters }) {
      const [factors, added] = [parameters + 4 * scale.offset, parameters + 4 * bias.offset]
      k.layerNorm(of(x), of(statistics), factors, added, of(y), rows, columns, epsilon)
    },
  }),

  'layer-norm-gradient': (
    { rows, columns, scale, bias, x, statistics, dy, addend, dx },
    k,
    { of },
  ) => ({
    scratch: 2 * columns,
    run({ parameters, gradient, scratch }) {
      const into: [number, number] = scale.isBase
        ? [scratch, scratch + 4 * columns]
        : [gradient + 4 * scale.offset, gradient + 4 * bias.offset]
      const given = [
        of(x),
        of(dy),
        of(statistics),
        parameters + 4 * scale.offset,
        addend ? of(addend) : 0,
      ] as const
      k.layerNormGradient(...given, of(dx), ...into, rows, columns)
    },
  }),

  relu: ({ x, y }, k, { of }) => ({ run: () => k.relu(of(x), of(y), y.size) }),
  'relu-gradient': ({ y, dy, dx }, k, { of }) => ({
    run: () => k.reluGradient(of(y), of(dy), of(dx), dx.size),
  }),
  add: ({ a, b, y }, k, { of }) => ({ run: () => k.add(of(a), of(b), of(y), y.size) }),
  activation: ({ x, y, ...activation }, k, { of }) =>
    activationOf(activation, k, [of(x), 0, of(y)], x.size),
  'activation-gradient': ({ x, dy, dx, ...activation }, k, { of }) =>
    activationOf(activation, k, [x, dy, dx].map(of), x.size),
  broadcast: ({ kind, shape: { batch, positions, channels }, a, b, y }, k, { of }) => ({
    run: ({ parameters }) =>
      k.broadcast(
        kind === 'multiply',
        of(a),
        'id' in b ? of(b) : parameters + 4 * b.offset,
        of(y),
        batch,
        positions,
        channels,
      ),
  }),
  'broadcast-gradient': ({ shape: { batch, positions, channels }, dy, a, db }, k, { of }) => ({
    run: ({ gradient }) =>
      k.sumPositions(
        of(dy),
        a ? of(a) : 0,
        'id' in db ? of(db) : gradient + 4 * db.offset,
        batch,
        positions,
        channels,
      ),
  }),
  copy({ box, clears, x, y }, k, { of }) {
    const single = { count: 1, from: 0, to: 0 }
    const axes = [single, single, ...mergedAxes(box)]
    const [a, b, c] = axes.splice(-3)
    /** The kernel takes the three innermost axes, and this goes through the others. */
    function copyFrom(axis: number, from: number, to: number): void {
      if (axis === axes.length)
        k.copyBox(
          of(x) + 4 * from,
          of(y) + 4 * to,
          a.count,
          a.from,
          a.to,
          b.count,
          b.from,
          b.to,
          c.count,
          c.from,
          c.to,
        )
      else
        for (let i = 0; i < axes[axis].count; i++)
          copyFrom(axis + 1, from + i * axes[axis].from, to + i * axes[axis].to)
    }
    return {
      run() {
        if (clears && volumeOf(box) < y.size) k.fillWith(of(y), 0, y.size)
        copyFrom(0, box.from, box.to)
      },
    }
  },
  columns: ({ rows, from, to, shift, factor, x, addend, y }, k, { of }) => ({
    run: () => k.columns(of(x), addend ? of(addend) : 0, of(y), rows, from, to, shift, factor),
  }),
  resize: (
    { shape: { batch, height, width, channels }, side, factors, offsets, x, y },
    k,
    { of },
  ) => ({
    scratch: height * side,
    run({ scratch }) {
      for (const [c, factor] of factors.entries())
        k.resizeChannel(
          of(x) + 4 * (c % channels),
          of(y) + 4 * c,
          batch,
          height,
          width,
          channels,
          side,
          factor,
          offsets[c],
          scratch,
        )
    },
  }),
  dropout({ batch, rate, index, period, x, y }, k, { of, seeds }) {
    const { threshold, factor } = dropoutOf(rate)
    return {
      run: () =>
        k.dropout(of(x), seeds, of(y), batch, x.size / batch, period, index, threshold, factor),
    }
  },
  gelu: ({ x, y }, k, { of }) => ({ run: () => k.gelu(of(x), 0, of(y), y.size) }),
  'gelu-gradient': ({ x, dy, dx }, k, { of }) => ({
    run: () => k.gelu(of(x), of(dy), of(dx), dx.size),
  }),

  'max-pool': ({ shape, x, y }, k, { of }) => ({
    run: inWindow(shape, k, () => k.maxPool(of(x), of(y))),
  }),
  'max-pool-gradient': ({ shape, x, y, dy, dx }, k, { of }) => ({
    run: inWindow(shape, k, () => k.maxPoolGradient(of(x), of(y), of(dy), of(dx))),
  }),
  'average-pool': ({ shape, countsPadding, x, y }, k, { of }) => ({
    run: inWindow(shape, k, () => k.averagePool(of(x), of(y), countsPadding, false)),
  }),
  'average-pool-gradient': ({ shape, countsPadding, dy, dx }, k, { of }) => ({
    run: inWindow(shape, k, () => k.averagePool(of(dx), of(dy), countsPadding, true)),
  }),
  'mean-pool': ({ shape: { batch, positions, channels }, x, y }, k, { of }) => ({
    run: () => k.meanPool(of(x), of(y), batch, positions, channels),
  }),
  'mean-pool-gradient': ({ shape: { batch, positions, channels }, dy, dx }, k, { of }) => ({
    run: () => k.meanPoolGradient(of(dy), of(dx), batch, positions, channels),
  }),

  patches: ({ shape: { batch, height, width, channels, size }, shift, x, y }, k, { of }) => ({
    run: () => k.patches(of(x), of(y), batch, height, width, channels, size, shift),
  }),
  embedding: ({ shape: { batch, rows, columns }, token, position, x, y }, k, { of }) => ({
    run: ({ parameters }) =>
      k.embedding(
        of(x),
        parameters + 4 * token.offset,
        parameters + 4 * position.offset,
        of(y),
        batch,
        rows,
        columns,
      ),
  }),
  'embedding-gradient': (
    { shape: { batch, rows, columns }, token, position, x, dy },
    k,
    { of },
  ) => ({
    run({ gradient }) {
      const [ofToken, ofPosition] = [gradient + 4 * token.offset, gradient + 4 * position.offset]
      k.embeddingGradient(of(x), of(dy), ofToken, ofPosition, token.shape[0], batch, rows, columns)
    },
  }),
  tokens: ({ shape: { batch, rows, columns }, classToken, position, x, y }, k, { of }) => ({
    run: ({ parameters }) =>
      k.tokens(
        of(x),
        parameters + 4 * classToken.offset,
        parameters + 4 * position.offset,
        of(y),
        batch,
        rows,
        columns,
      ),
  }),
  'tokens-gradient': (
    { shape: { batch, rows, columns }, classToken, position, dy, dx },
    k,
    { of },
  ) => ({
    run({ gradient }) {
      const [ofClass, ofPosition] = [
        gradient + 4 * classToken.offset,
        gradient + 4 * position.offset,
      ]
      k.tokensGradient(of(dy), ofClass, ofPosition, dx ? of(dx) : 0, batch, rows, columns)
    },
  }),

  attention: (
    { shape: { batch, tokens, width, heads }, temperature, mask, x, y, logSums },
    k,
    { of },
  ) => ({
    scratch: k.attentionScratch(tokens, width / heads),
    run({ parameters, scratch }) {
      const factors = temperature ? parameters + 4 * temperature.offset : 0
      k.attention(
        of(x),
        factors,
        masks.indexOf(mask),
        of(y),
        of(logSums),
        batch,
        tokens,
        width,
        heads,
        scratch,
      )
    },
  }),
  'attention-gradient': ({ shape, temperature, mask, x, logSums, dy, dx }, k, { of }) => {
    const { batch, tokens, width, heads } = shape
    return {
      scratch: k.attentionScratch(tokens, width / heads),
      run({ parameters, gradient, scratch }) {
        const [factors, into] = temperature
          ? [parameters + 4 * temperature.offset, gradient + 4 * temperature.offset]
          : [0, 0]
        const given = [
          of(x),
          factors,
          masks.indexOf(mask),
          of(logSums),
          of(dy),
          of(dx),
          into,
        ] as const
        k.attentionGradient(...given, batch, tokens, width, heads, scratch)
      },
    }
  },

  'squared-error': ({ rows, logits, results, dLogits }, k, { of, labels }) => ({
    run: () => k.squaredError(of(logits), labels, of(results), dLogits ? of(dLogits) : 0, rows),
  }),
  'cross-entropy': ({ rows, classes, smoothing, logits, results, dLogits }, k, { of, labels }) => ({
    run: () =>
      k.crossEntropy(
        of(logits),
        labels,
        of(results),
        dLogits ? of(dLogits) : 0,
        rows,
        classes,
        smoothing,
      ),
  }),
}

export function stepOf(operation: Operation, kernels: Kernels, layout: Layout): BoundOperation {
  const bound = (makers[operation.op] as Maker<Operation['op']>)(operation, kernels, layout)
  const source = sourceOf(operation)
  const parameters = source !== 'parameters' && layout[source]
  return parameters ? { ...bound, run: (at) => bound.run({ ...at, parameters }) } : bound
}

const tensorsAt = (vector: number, { filter, scale, bias }: Fold) =>
  [vector + 4 * filter.offset, vector + 4 * scale.offset, vector + 4 * bias.offset] as const

function folding(
  { filter, shift, mean, variance, epsilon }: Fold,
  k: Kernels,
  run: (at: Places, statistics: number, rows: number, channels: number, scratch: number) => void,
): BoundOperation {
  const channels = mean.size
  return {
    scratch: k.normScratch(channels),
    run(at) {
      const [means, statistics, rest] = [
        at.state + 4 * mean.offset,
        at.scratch,
        at.scratch + 8 * channels,
      ]
      if (shift) k.sub(means, at.parameters + 4 * shift.offset, rest, channels)
      k.runningStatistics(
        shift ? rest : means,
        at.state + 4 * variance.offset,
        statistics,
        channels,
        epsilon,
      )
      run(at, statistics, filter.size / channels, channels, rest)
    },
  }
}

/** @param extent batch, positions and groups as the kernels should see them */
function normalization(
  norm: Norm,
  extent: number[],
  k: Kernels,
  { of }: Layout,
  measured = true,
): BoundOperation {
  const { shape, epsilon, scale, bias, relu, evo = false, x, residual, y, statistics } = norm
  const [batch, positions, groups] = extent
  const { channels } = shape
  return {
    scratch: k.normScratch(channels),
    run({ parameters, scratch }) {
      if (measured)
        k.normStatistics(
          of(x),
          of(statistics),
          batch,
          positions,
          channels,
          groups,
          epsilon,
          scratch,
        )
      const [factors, added] = [parameters + 4 * scale.offset, parameters + 4 * bias.offset]
      const to = [residual ? of(residual) : 0, relu, evo, of(y)] as const
      k.normApply(
        of(x),
        of(statistics),
        factors,
        added,
        ...to,
        batch,
        positions,
        channels,
        groups,
        scratch,
      )
    },
  }
}

function normalizationGradient(
  norm: Norm & { dy: Region; dz: Region; dx: Region },
  extent: number[],
  k: Kernels,
  { of }: Layout,
  isFrozen = false,
): BoundOperation {
  const { shape, scale, bias, relu, evo = false, x, y, dy, dz, dx, statistics } = norm
  const [batch, positions, groups] = extent
  const { channels } = shape
  return {
    scratch: k.normScratch(channels),
    run({ parameters, gradient, scratch }) {
      const given = [
        of(x),
        of(y),
        of(dy),
        of(statistics),
        parameters + 4 * scale.offset,
        relu,
        evo,
        of(dz),
        of(dx),
      ] as const
      const into = [gradient + 4 * scale.offset, gradient + 4 * bias.offset] as const
      k.normGradient(...given, ...into, batch, positions, channels, groups, scratch, isFrozen)
    },
  }
}
