/*
 * Binds each operation of a plan (plan/operations.ts) to the WebAssembly kernel that computes it. A
 * kernel's tensors are byte addresses in the heap, and 0 stands for an absent one. A parameter's
 * `offset` counts floats, so it is multiplied by 4.
 */

import { toDropoutConstants } from '../../models/dropout.ts'
import type { AttentionMask } from '../../models/types.ts'
import { countBoxValues, mergeBoxAxes } from '../../plan/boxes.ts'
import {
  type Fold,
  getParameterSource,
  type Norm,
  type Operation,
  type OperationOf,
  type Region,
} from '../../plan/operations.ts'
import { bindActivation } from './activation.ts'
import { chooseConvolution, withWindowShape } from './convolutions.ts'
import type { Kernels } from './heap.ts'

/** The addresses of the vectors, which can differ in every run of a plan. */
export interface RunAddresses {
  parameters: number
  gradient: number
  state: number
  scratch: number
}

/** The addresses of a plan's own memory, which never change. */
export interface PlanAddresses {
  addressOf(region: Region): number
  labels: number
  pixels: number
  crops: number
  seeds: number
  /** The normalized value of each byte of `pixels`, for each channel. */
  table: number
  /** The frozen weights of a pretrained model. */
  base?: number
  /** The parameters with BatchNorm folded into them, if the plan has any. */
  folded?: number
}

/** An operation that is bound to its memory. */
export interface BoundOperation {
  /** number of floats that it needs in `RunAddresses.scratch` */
  scratch?: number
  run(addresses: RunAddresses): void
}

/** The kernels take a mask as its number in this list. */
const attentionMasks: AttentionMask[] = ['none', 'self', 'later']

type Binder<K extends Operation['op']> = (
  operation: OperationOf<K>,
  kernels: Kernels,
  layout: PlanAddresses,
) => BoundOperation

/** For each operation of a plan, how it calls the kernels. */
const binders: { [K in Operation['op']]: Binder<K> } = {
  images: (
    { shape: { batch, height, width, channels }, x },
    kernels,
    { addressOf, pixels, crops, table },
  ) => ({
    run: () =>
      kernels.decodeImages(pixels, crops, table, addressOf(x), batch, height, width, channels),
  }),

  conv({ shape, x, weight, bias, addend, relu = false, y }, kernels, { addressOf }) {
    const { scratch, forward } = chooseConvolution(shape, kernels)
    return {
      scratch: scratch.forward,
      run({ parameters, scratch }) {
        forward(
          addressOf(x),
          parameters + 4 * weight.offset,
          bias ? parameters + 4 * bias.offset : 0,
          addend ? addressOf(addend) : 0,
          relu,
          addressOf(y),
          scratch,
        )
      },
    }
  },

  'conv-input-gradient'({ shape, dy, weight, addend, mask, dx }, kernels, { addressOf }) {
    const { scratch, inputGradient } = chooseConvolution(shape, kernels)
    return {
      scratch: scratch.inputGradient,
      run: ({ parameters, scratch }) =>
        inputGradient(
          addressOf(dy),
          parameters + 4 * weight.offset,
          addend ? addressOf(addend) : 0,
          mask ? addressOf(mask) : 0,
          addressOf(dx),
          scratch,
        ),
    }
  },

  'conv-filter-gradient'({ shape, x, dy, weight, bias }, kernels, { addressOf }) {
    const { scratch, filterGradient } = chooseConvolution(shape, kernels)
    return {
      scratch: scratch.filterGradient,
      run({ gradient, scratch }) {
        filterGradient(
          addressOf(x),
          addressOf(dy),
          gradient + 4 * weight.offset,
          bias?.isFolded ? gradient + 4 * bias.offset : 0,
          scratch,
        )
        // An unfolded bias gets its gradient in a separate pass. The fused kernel adds in another
        // order, which would change the results of stored runs.
        if (bias && !bias.isFolded)
          kernels.sumPositions(
            addressOf(dy),
            0,
            gradient + 4 * bias.offset,
            1,
            dy.size / bias.size,
            bias.size,
          )
      },
    }
  },

  whiten: (
    { shape: { batch, height, width, channels }, filters, x, y },
    kernels,
    { addressOf },
  ) => ({
    run: ({ state }) =>
      kernels.whiten(
        addressOf(x),
        state + 4 * filters.offset,
        addressOf(y),
        batch,
        height,
        width,
        channels,
        y.size / (batch * height * width),
      ),
  }),

  'group-norm': ({ groups, ...norm }, kernels, layout) =>
    bindNormalization(norm, [norm.shape.batch, norm.shape.positions, groups], kernels, layout),

  'group-norm-gradient': ({ groups, ...norm }, kernels, layout) =>
    bindNormalizationGradient(
      norm,
      [norm.shape.batch, norm.shape.positions, groups],
      kernels,
      layout,
    ),

  // The kernels see the whole batch as one image, and each channel as a group.
  'batch-norm'({ from, update: statisticsMomentum, mean, variance, ...norm }, kernels, layout) {
    const { shape, epsilon, statistics } = norm
    const { channels } = shape
    const count = shape.batch * shape.positions
    const normalize = bindNormalization(
      norm,
      [1, count, channels],
      kernels,
      layout,
      from === 'batch',
    )
    return {
      scratch: normalize.scratch,
      run(addresses) {
        const [means, variances] = [
          addresses.state + 4 * mean.offset,
          addresses.state + 4 * variance.offset,
        ]
        if (from === 'running')
          kernels.runningStatistics(
            means,
            variances,
            layout.addressOf(statistics),
            channels,
            epsilon,
          )
        normalize.run(addresses)
        if (statisticsMomentum)
          kernels.moveRunning(
            layout.addressOf(statistics),
            means,
            variances,
            channels,
            count,
            epsilon,
            statisticsMomentum,
          )
      },
    }
  },

  'batch-norm-gradient': ({ from, ...norm }, kernels, layout) =>
    bindNormalizationGradient(
      norm,
      [1, norm.shape.batch * norm.shape.positions, norm.shape.channels],
      kernels,
      layout,
      from === 'running',
    ),

  fold: (fold, kernels, { folded = 0 }) =>
    bindFold(fold, kernels, ({ parameters }, statistics, ...sizes) => {
      const [filter, , bias] = locateFoldTensors(folded, fold)
      kernels.fold(...locateFoldTensors(parameters, fold), statistics, filter, bias, ...sizes)
    }),

  'fold-gradient': (fold, kernels) =>
    bindFold(fold, kernels, ({ parameters, gradient }, statistics, ...sizes) => {
      const [filter, scale] = locateFoldTensors(parameters, fold)
      kernels.foldGradient(
        filter,
        scale,
        statistics,
        ...locateFoldTensors(gradient, fold),
        fold.shift ? gradient + 4 * fold.shift.offset : 0,
        ...sizes,
      )
    }),

  'tied-gradient': (
    { parameter: { offset, size }, savedGradient, adds: addsSavedGradient },
    kernels,
    { addressOf },
  ) => ({
    run({ gradient }) {
      const gradientAddress = gradient + 4 * offset
      // A tied parameter gets a gradient from each of its uses. This operation either saves the
      // gradient so far, by adding it to zeros, or adds the saved one back.
      if (!addsSavedGradient) kernels.fillWith(addressOf(savedGradient), 0, size)
      kernels.add(
        gradientAddress,
        addressOf(savedGradient),
        addsSavedGradient ? gradientAddress : addressOf(savedGradient),
        size,
      )
    },
  }),

  'layer-norm': (
    { rows, columns, epsilon, scale, bias, x, y, statistics },
    kernels,
    { addressOf },
  ) => ({
    run({ parameters }) {
      const [scaleAddress, biasAddress] = [
        parameters + 4 * scale.offset,
        parameters + 4 * bias.offset,
      ]
      kernels.layerNorm(
        addressOf(x),
        addressOf(statistics),
        scaleAddress,
        biasAddress,
        addressOf(y),
        rows,
        columns,
        epsilon,
      )
    },
  }),

  'layer-norm-gradient': (
    { rows, columns, scale, bias, x, statistics, dy, addend, dx },
    kernels,
    { addressOf },
  ) => ({
    scratch: 2 * columns,
    run({ parameters, gradient, scratch }) {
      // Frozen parameters have no place in the gradient vector, so their gradients go to scratch
      // memory.
      const outputs: [number, number] = scale.isBase
        ? [scratch, scratch + 4 * columns]
        : [gradient + 4 * scale.offset, gradient + 4 * bias.offset]
      const inputs = [
        addressOf(x),
        addressOf(dy),
        addressOf(statistics),
        parameters + 4 * scale.offset,
        addend ? addressOf(addend) : 0,
      ] as const
      kernels.layerNormGradient(...inputs, addressOf(dx), ...outputs, rows, columns)
    },
  }),

  relu: ({ x, y }, kernels, { addressOf }) => ({
    run: () => kernels.relu(addressOf(x), addressOf(y), y.size),
  }),
  'relu-gradient': ({ y, dy, dx }, kernels, { addressOf }) => ({
    run: () => kernels.reluGradient(addressOf(y), addressOf(dy), addressOf(dx), dx.size),
  }),
  add: ({ a, b, y }, kernels, { addressOf }) => ({
    run: () => kernels.add(addressOf(a), addressOf(b), addressOf(y), y.size),
  }),
  activation: ({ x, y, ...activation }, kernels, { addressOf }) =>
    bindActivation(activation, kernels, [addressOf(x), 0, addressOf(y)], x.size),
  'activation-gradient': ({ x, dy, dx, ...activation }, kernels, { addressOf }) =>
    bindActivation(activation, kernels, [x, dy, dx].map(addressOf), x.size),
  broadcast: (
    { kind, shape: { batch, positions, channels }, a, b, y },
    kernels,
    { addressOf },
  ) => ({
    run: ({ parameters }) =>
      kernels.broadcast(
        kind === 'multiply',
        addressOf(a),
        /** `b` is a region, which has an id, or a parameter. */
        'id' in b ? addressOf(b) : parameters + 4 * b.offset,
        addressOf(y),
        batch,
        positions,
        channels,
      ),
  }),
  'broadcast-gradient': (
    { shape: { batch, positions, channels }, dy, a, db },
    kernels,
    { addressOf },
  ) => ({
    run: ({ gradient }) =>
      kernels.sumPositions(
        addressOf(dy),
        a ? addressOf(a) : 0,
        'id' in db ? addressOf(db) : gradient + 4 * db.offset,
        batch,
        positions,
        channels,
      ),
  }),
  copy({ box, clearsRest, x, y }, kernels, { addressOf }) {
    const unitAxis = { count: 1, from: 0, to: 0 }
    const axes = [unitAxis, unitAxis, ...mergeBoxAxes(box)]
    const [a, b, c] = axes.splice(-3)
    /**
     * The kernel copies the three innermost axes (a, b and c), and this function recurses over the
     * others.
     */
    function copyFrom(axis: number, from: number, to: number): void {
      if (axis === axes.length)
        kernels.copyBox(
          addressOf(x) + 4 * from,
          addressOf(y) + 4 * to,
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
        if (clearsRest && countBoxValues(box) < y.size) kernels.fillWith(addressOf(y), 0, y.size)
        copyFrom(0, box.from, box.to)
      },
    }
  },
  columns: ({ rows, from, to, shift, factor, x, addend, y }, kernels, { addressOf }) => ({
    run: () =>
      kernels.shiftColumns(
        addressOf(x),
        addend ? addressOf(addend) : 0,
        addressOf(y),
        rows,
        from,
        to,
        shift,
        factor,
      ),
  }),
  resize: (
    { shape: { batch, height, width, channels }, side, factors, offsets, x, y },
    kernels,
    { addressOf },
  ) => ({
    scratch: height * side,
    run({ scratch }) {
      for (const [c, factor] of factors.entries())
        kernels.resizeChannel(
          addressOf(x) + 4 * (c % channels),
          addressOf(y) + 4 * c,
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
  dropout({ batch, rate, index, period, x, y }, kernels, { addressOf, seeds }) {
    const { threshold, factor } = toDropoutConstants(rate)
    return {
      run: () =>
        kernels.dropout(
          addressOf(x),
          seeds,
          addressOf(y),
          batch,
          x.size / batch,
          period,
          index,
          threshold,
          factor,
        ),
    }
  },
  gelu: ({ x, y }, kernels, { addressOf }) => ({
    run: () => kernels.gelu(addressOf(x), 0, addressOf(y), y.size),
  }),
  'gelu-gradient': ({ x, dy, dx }, kernels, { addressOf }) => ({
    run: () => kernels.gelu(addressOf(x), addressOf(dy), addressOf(dx), dx.size),
  }),

  'max-pool': ({ shape, x, y }, kernels, { addressOf }) => ({
    run: withWindowShape(shape, kernels, () => kernels.maxPool(addressOf(x), addressOf(y))),
  }),
  'max-pool-gradient': ({ shape, x, y, dy, dx }, kernels, { addressOf }) => ({
    run: withWindowShape(shape, kernels, () =>
      kernels.maxPoolGradient(addressOf(x), addressOf(y), addressOf(dy), addressOf(dx)),
    ),
  }),
  'average-pool': ({ shape, countsPadding, x, y }, kernels, { addressOf }) => ({
    run: withWindowShape(shape, kernels, () =>
      kernels.averagePool(addressOf(x), addressOf(y), countsPadding, false),
    ),
  }),
  'average-pool-gradient': ({ shape, countsPadding, dy, dx }, kernels, { addressOf }) => ({
    run: withWindowShape(shape, kernels, () =>
      kernels.averagePool(addressOf(dx), addressOf(dy), countsPadding, true),
    ),
  }),
  'mean-pool': ({ shape: { batch, positions, channels }, x, y }, kernels, { addressOf }) => ({
    run: () => kernels.meanPool(addressOf(x), addressOf(y), batch, positions, channels),
  }),
  'mean-pool-gradient': (
    { shape: { batch, positions, channels }, dy, dx },
    kernels,
    { addressOf },
  ) => ({
    run: () => kernels.meanPoolGradient(addressOf(dy), addressOf(dx), batch, positions, channels),
  }),

  patches: (
    { shape: { batch, height, width, channels, size }, shift, x, y },
    kernels,
    { addressOf },
  ) => ({
    run: () =>
      kernels.extractPatches(
        addressOf(x),
        addressOf(y),
        batch,
        height,
        width,
        channels,
        size,
        shift,
      ),
  }),
  embedding: (
    { shape: { batch, rows, columns }, token, position, x, y },
    kernels,
    { addressOf },
  ) => ({
    run: ({ parameters }) =>
      kernels.embedding(
        addressOf(x),
        parameters + 4 * token.offset,
        parameters + 4 * position.offset,
        addressOf(y),
        batch,
        rows,
        columns,
      ),
  }),
  'embedding-gradient': (
    { shape: { batch, rows, columns }, token, position, x, dy },
    kernels,
    { addressOf },
  ) => ({
    run({ gradient }) {
      const [tokenGradient, positionGradient] = [
        gradient + 4 * token.offset,
        gradient + 4 * position.offset,
      ]
      kernels.embeddingGradient(
        addressOf(x),
        addressOf(dy),
        tokenGradient,
        positionGradient,
        token.shape[0],
        batch,
        rows,
        columns,
      )
    },
  }),
  tokens: (
    { shape: { batch, rows, columns }, classToken, position, x, y },
    kernels,
    { addressOf },
  ) => ({
    run: ({ parameters }) =>
      kernels.addClassToken(
        addressOf(x),
        parameters + 4 * classToken.offset,
        parameters + 4 * position.offset,
        addressOf(y),
        batch,
        rows,
        columns,
      ),
  }),
  'tokens-gradient': (
    { shape: { batch, rows, columns }, classToken, position, dy, dx },
    kernels,
    { addressOf },
  ) => ({
    run({ gradient }) {
      const [classTokenGradient, positionGradient] = [
        gradient + 4 * classToken.offset,
        gradient + 4 * position.offset,
      ]
      kernels.classTokenGradient(
        addressOf(dy),
        classTokenGradient,
        positionGradient,
        dx ? addressOf(dx) : 0,
        batch,
        rows,
        columns,
      )
    },
  }),

  attention: (
    { shape: { batch, tokens, width, heads }, temperature, mask, x, y, logSums },
    kernels,
    { addressOf },
  ) => ({
    scratch: kernels.attentionScratch(tokens, width / heads),
    run({ parameters, scratch }) {
      const temperatureAddress = temperature ? parameters + 4 * temperature.offset : 0
      kernels.attention(
        addressOf(x),
        temperatureAddress,
        attentionMasks.indexOf(mask),
        addressOf(y),
        addressOf(logSums),
        batch,
        tokens,
        width,
        heads,
        scratch,
      )
    },
  }),
  'attention-gradient': (
    { shape, temperature, mask, x, logSums, dy, dx },
    kernels,
    { addressOf },
  ) => {
    const { batch, tokens, width, heads } = shape
    return {
      scratch: kernels.attentionScratch(tokens, width / heads),
      run({ parameters, gradient, scratch }) {
        const [temperatureAddress, temperatureGradient] = temperature
          ? [parameters + 4 * temperature.offset, gradient + 4 * temperature.offset]
          : [0, 0]
        const inputs = [
          addressOf(x),
          temperatureAddress,
          attentionMasks.indexOf(mask),
          addressOf(logSums),
          addressOf(dy),
          addressOf(dx),
          temperatureGradient,
        ] as const
        kernels.attentionGradient(...inputs, batch, tokens, width, heads, scratch)
      },
    }
  },

  'squared-error': ({ rows, logits, results, dLogits }, kernels, { addressOf, labels }) => ({
    run: () =>
      kernels.squaredError(
        addressOf(logits),
        labels,
        addressOf(results),
        dLogits ? addressOf(dLogits) : 0,
        rows,
      ),
  }),
  'cross-entropy': (
    { rows, classes, smoothing, logits, results, dLogits },
    kernels,
    { addressOf, labels },
  ) => ({
    run: () =>
      kernels.crossEntropy(
        addressOf(logits),
        labels,
        addressOf(results),
        dLogits ? addressOf(dLogits) : 0,
        rows,
        classes,
        smoothing,
      ),
  }),
}

export function bindOperation(
  operation: Operation,
  kernels: Kernels,
  layout: PlanAddresses,
): BoundOperation {
  const boundOperation = (binders[operation.op] as Binder<Operation['op']>)(
    operation,
    kernels,
    layout,
  )
  // Frozen and folded parameters are in their own vectors, whose address replaces that of the
  // parameters.
  const source = getParameterSource(operation)
  const parameters = source !== 'parameters' && layout[source]
  return parameters
    ? { ...boundOperation, run: (addresses) => boundOperation.run({ ...addresses, parameters }) }
    : boundOperation
}

const locateFoldTensors = (vectorAddress: number, { filter, scale, bias }: Fold) =>
  [
    vectorAddress + 4 * filter.offset,
    vectorAddress + 4 * scale.offset,
    vectorAddress + 4 * bias.offset,
  ] as const

/**
 * Binds a kernel that folds BatchNorm into a convolution, or its gradient. It gets each channel's
 * mean and inverse deviation in scratch memory. A convolution's own bias (`shift`) is taken off the
 * mean.
 */
function bindFold(
  { filter, shift, mean, variance, epsilon }: Fold,
  kernels: Kernels,
  run: (
    addresses: RunAddresses,
    statistics: number,
    rows: number,
    channels: number,
    scratch: number,
  ) => void,
): BoundOperation {
  const channels = mean.size
  return {
    scratch: kernels.normScratch(channels),
    run(addresses) {
      const [means, statistics, freeScratch] = [
        addresses.state + 4 * mean.offset,
        addresses.scratch,
        addresses.scratch + 8 * channels,
      ]
      if (shift) kernels.sub(means, addresses.parameters + 4 * shift.offset, freeScratch, channels)
      kernels.runningStatistics(
        shift ? freeScratch : means,
        addresses.state + 4 * variance.offset,
        statistics,
        channels,
        epsilon,
      )
      run(addresses, statistics, filter.size / channels, channels, freeScratch)
    },
  }
}

/** @param kernelShape batch, positions and groups as the kernels should see them */
function bindNormalization(
  norm: Norm,
  kernelShape: number[],
  kernels: Kernels,
  { addressOf }: PlanAddresses,
  measuresStatistics = true,
): BoundOperation {
  const {
    shape,
    epsilon,
    scale,
    bias,
    relu,
    evo: isEvoNorm = false,
    x,
    residual,
    y,
    statistics,
  } = norm
  const [batch, positions, groups] = kernelShape
  const { channels } = shape
  return {
    scratch: kernels.normScratch(channels),
    run({ parameters, scratch }) {
      if (measuresStatistics)
        kernels.normStatistics(
          addressOf(x),
          addressOf(statistics),
          batch,
          positions,
          channels,
          groups,
          epsilon,
          scratch,
        )
      const [scaleAddress, biasAddress] = [
        parameters + 4 * scale.offset,
        parameters + 4 * bias.offset,
      ]
      const epilogue = [residual ? addressOf(residual) : 0, relu, isEvoNorm, addressOf(y)] as const
      kernels.normApply(
        addressOf(x),
        addressOf(statistics),
        scaleAddress,
        biasAddress,
        ...epilogue,
        batch,
        positions,
        channels,
        groups,
        scratch,
      )
    },
  }
}

function bindNormalizationGradient(
  norm: Norm & { dy: Region; dz: Region; dx: Region },
  kernelShape: number[],
  kernels: Kernels,
  { addressOf }: PlanAddresses,
  usesRunningStatistics = false,
): BoundOperation {
  const { shape, scale, bias, relu, evo: isEvoNorm = false, x, y, dy, dz, dx, statistics } = norm
  const [batch, positions, groups] = kernelShape
  const { channels } = shape
  return {
    scratch: kernels.normScratch(channels),
    run({ parameters, gradient, scratch }) {
      const inputs = [
        addressOf(x),
        addressOf(y),
        addressOf(dy),
        addressOf(statistics),
        parameters + 4 * scale.offset,
        relu,
        isEvoNorm,
        addressOf(dz),
        addressOf(dx),
      ] as const
      const outputs = [gradient + 4 * scale.offset, gradient + 4 * bias.offset] as const
      kernels.normGradient(
        ...inputs,
        ...outputs,
        batch,
        positions,
        channels,
        groups,
        scratch,
        usesRunningStatistics,
      )
    },
  }
}
