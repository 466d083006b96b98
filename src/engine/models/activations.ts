/*
 * Activation functions and their derivatives, as one table. Each is written with a few arithmetic
 * operations `m`, which every backend or exporter provides in its own way: as WGSL, as calls of
 * SIMD kernels, as tfjs tensors or as ONNX nodes. ReLU and GELU are separate layers, because
 * backends fuse them with others.
 */

/** `above` is 1 where a > b, and 0 elsewhere. `overRoot` is a / sqrt(b). */
const binaryOperations = ['add', 'sub', 'mul', 'div', 'min', 'max', 'above', 'overRoot'] as const
export type BinaryOperation = (typeof binaryOperations)[number]

export type Arithmetic<T> = Record<BinaryOperation, (a: T | number, b: T | number) => T> & {
  exp(x: T): T
}

/** Builds an `Arithmetic` from a backend's binary operations and its exponential function. */
export function createArithmetic<T>(
  binary: (operation: BinaryOperation, a: T | number, b: T | number) => T,
  exp: (x: T) => T,
): Arithmetic<T> {
  const entries = binaryOperations.map((operation) => [
    operation,
    (a: T, b: T) => binary(operation, a, b),
  ])
  return { ...Object.fromEntries(entries), exp }
}

type Formula = <T>(m: Arithmetic<T>, x: T, constants: readonly number[]) => T

const clamp = <T>(m: Arithmetic<T>, x: T, low: number, high: number) => m.min(m.max(x, low), high)
const indicatorBetween = <T>(m: Arithmetic<T>, x: T, low: number, high: number) =>
  m.mul(m.above(x, low), m.above(high, x))
const hardSigmoid = <T>(m: Arithmetic<T>, x: T) => m.div(clamp(m, m.add(x, 3), 0, 6), 6)
/**
 * sigmoid(factor x). The exponent is limited, because WGSL does not define what an overflow gives.
 */
const sigmoid = <T>(m: Arithmetic<T>, x: T, factor = 1) =>
  m.div(1, m.add(m.exp(m.min(m.mul(x, -factor), 80)), 1))
/** The derivative of the sigmoid, from its value. */
const sigmoidSlope = <T>(m: Arithmetic<T>, s: T) => m.mul(s, m.sub(1, s))
/** The derivative of x sigmoid(u), from s = sigmoid(u) and x u'. */
const gatedSlope = <T>(m: Arithmetic<T>, s: T, xTimesSlope: T) =>
  m.add(s, m.mul(sigmoidSlope(m, s), xTimesSlope))
/**
 * Computes 2 sqrt(2 / pi) (x + 0.044715 cubeFactor x^3). With a factor of 1, its sigmoid is GELU's
 * (1 + tanh) / 2. With 3, it is x times the derivative of that cubic.
 */
const geluCubic = <T>(m: Arithmetic<T>, x: T, cubeFactor: number) =>
  m.mul(m.mul(x, 1.5957691216057308), m.add(m.mul(m.mul(x, x), 0.044715 * cubeFactor), 1))

/** Square roots are used as divisors, so they are at least 1e-12, as in PyTorch's `normalize`. */
const MIN_RADICAND = 1e-24 // the square of that bound

/**
 * The `value` of each function and its derivative, `slope`. At a kink, the derivative is that of
 * PyTorch.
 */
const activations = {
  relu6: { value: (m, x) => clamp(m, x, 0, 6), slope: (m, x) => indicatorBetween(m, x, 0, 6) },
  'leaky-relu': {
    value: (m, x, [slope]) => m.add(m.max(x, 0), m.mul(m.min(x, 0), slope)),
    slope: (m, x, [slope]) => m.add(m.mul(m.above(x, 0), 1 - slope), slope),
  },
  sigmoid: { value: (m, x) => sigmoid(m, x), slope: (m, x) => sigmoidSlope(m, sigmoid(m, x)) },
  silu: {
    value: (m, x) => m.mul(x, sigmoid(m, x)),
    slope: (m, x) => gatedSlope(m, sigmoid(m, x), x),
  },
  tanh: {
    value: (m, x) => m.sub(m.mul(sigmoid(m, x, 2), 2), 1),
    slope: (m, x) => m.mul(sigmoidSlope(m, sigmoid(m, x, 2)), 4),
  },
  'hard-sigmoid': { value: hardSigmoid, slope: (m, x) => m.div(indicatorBetween(m, x, -3, 3), 6) },
  'hard-swish': {
    value: (m, x) => m.mul(x, hardSigmoid(m, x)),
    slope: (m, x) => m.add(hardSigmoid(m, x), m.mul(indicatorBetween(m, x, -3, 3), m.div(x, 6))),
  },
  'gelu-tanh': {
    value: (m, x) => m.mul(x, sigmoid(m, geluCubic(m, x, 1))),
    slope: (m, x) => gatedSlope(m, sigmoid(m, geluCubic(m, x, 1)), geluCubic(m, x, 3)),
  },
  sqrt: {
    value: (m, x) => m.div(1, m.overRoot(1, m.max(x, MIN_RADICAND))),
    slope: (m, x) => m.overRoot(m.mul(m.above(x, MIN_RADICAND), 0.5), m.max(x, MIN_RADICAND)),
  },
  reciprocal: { value: (m, x) => m.div(1, x), slope: (m, x) => m.div(-1, m.mul(x, x)) },
  linear: {
    value: (m, x, [factor, offset]) => m.add(m.mul(x, factor), offset),
    slope: (m, x, [factor]) => m.add(m.mul(x, 0), factor),
  },
} satisfies Record<string, { value: Formula; slope: Formula }>

export type ActivationName = keyof typeof activations

/** A row of the table with its constants, such as the slope of a leaky ReLU. */
export interface Activation {
  fn: ActivationName
  constants: number[]
}

/** Returns f(x), or with `dy` the gradient dy f'(x). */
export function activate<T>(m: Arithmetic<T>, { fn, constants }: Activation, x: T, dy?: T): T {
  const { value, slope }: Record<string, Formula> = activations[fn]
  return dy === undefined ? value(m, x, constants) : m.mul(dy, slope(m, x, constants))
}
