/*
 * WGSL for elementwise operations: ReLU, GELU and other activations, sums, and dropout
 * (../kernel.ts explains the names in shaders). `dy` is the gradient of an operation's result, and
 * `dx` that of its input.
 */

import { activate, createArithmetic } from '../../../models/activations.ts'
import { toDropoutConstants } from '../../../models/dropout.ts'
import type { OperationOf, Region } from '../../../plan/operations.ts'
import { chooseVectorWidth, type Kernel, vectorType } from '../kernel.ts'

export const relu = ({ x, y }: OperationOf<'relu'>): Kernel =>
  createPointwiseKernel('relu', { x }, y, (type) => `max(x, ${type}())`)

export const reluGradient = ({ y, dy, dx }: OperationOf<'relu-gradient'>): Kernel =>
  createPointwiseKernel(
    'relu gradient',
    { y, dy },
    dx,
    (type) => `select(${type}(), dy, y > ${type}())`,
  )

export const add = ({ a, b, y }: OperationOf<'add'>): Kernel =>
  createPointwiseKernel('add', { a, b }, y, () => 'a + b')

const operatorSymbols: Record<string, string> = { add: '+', sub: '-', mul: '*', div: '/' }

/**
 * Generates an activation (models/activations.ts) or its gradient as one expression. Compilers find
 * the subexpressions that it repeats.
 */
export function activation(operation: OperationOf<'activation' | 'activation-gradient'>): Kernel {
  const { fn, x } = operation
  const createExpressionBuilder = (dy?: string) => (type: string) => {
    const arithmetic = createArithmetic<string>(
      (name, ...operands) => {
        const [a, b] = operands.map((operand) =>
          typeof operand === 'number' ? `${type}(${operand.toExponential()})` : operand,
        )
        if (name === 'above') return `select(${type}(), ${type}(1.0), ${a} > ${b})`
        if (name === 'overRoot') return `(${a} * inverseSqrt(${b}))`
        return name in operatorSymbols
          ? `(${a} ${operatorSymbols[name]} ${b})`
          : `${name}(${a}, ${b})`
      },
      (a) => `exp(${a})`,
    )
    return activate(arithmetic, operation, 'x', dy)
  }
  if (operation.op === 'activation')
    return createPointwiseKernel(fn, { x }, operation.y, createExpressionBuilder())
  return createPointwiseKernel(
    `${fn} gradient`,
    { x, dy: operation.dy },
    operation.dx,
    createExpressionBuilder('dy'),
  )
}

export const gelu = ({ x, y }: OperationOf<'gelu'>): Kernel =>
  createPointwiseKernel('gelu', { x }, y, () => geluExpression('x'), 1)

export const geluGradient = ({ x, dy, dx }: OperationOf<'gelu-gradient'>): Kernel =>
  createPointwiseKernel('gelu gradient', { x, dy }, dx, () => `dy * ${geluSlopeExpression('x')}`, 1)

/**
 * Returns WGSL for x Phi(x), where x is a float or a vector. Phi uses Abramowitz and Stegun's erf
 * (7.1.26; error at most 1.5e-7).
 */
export const geluExpression = (x: string): string => `${x} * ${normalCdf(x)}`

export const geluSlopeExpression = (x: string): string =>
  `(${normalCdf(x)} + ${x} * ${1 / Math.sqrt(2 * Math.PI)} * exp(-0.5 * ${x} * ${x}))`

/** Returns WGSL for the normal distribution function. */
const normalCdf = (x: string) => {
  const t = `(1.0 / (1.0 + ${0.3275911 / Math.SQRT2} * abs(${x})))`
  const tail = `${t} * (0.254829592 + ${t} * (-0.284496736 + ${t} * (1.421413741 + ${t} * (-1.453152027 + ${t} * 1.061405429))))`
  return `(0.5 + 0.5 * sign(${x}) * (1.0 - ${tail} * exp(-0.5 * ${x} * ${x})))`
}

/**
 * Each thread computes one value. Its random bits are the same as on the CPU (models/dropout.ts).
 */
export function dropout({ batch, rate, index, period, x, y }: OperationOf<'dropout'>): Kernel {
  const { threshold, factor } = toDropoutConstants(rate)
  const hashInPlace = (name: string) => `
${name} = (${name} ^ (${name} >> 16u)) * 0x85ebca6bu;
${name} = (${name} ^ (${name} >> 13u)) * 0xc2b2ae35u;
${name} = ${name} ^ (${name} >> 16u);`
  return {
    name: 'dropout',
    buffers: {
      x: { memory: x, type: 'f32' },
      seeds: { memory: 'seeds', type: 'u32' },
      y: { memory: y, type: 'f32', writes: true },
    },
    integers: { size: x.size / batch, index, period },
    threads: x.size,
    body: `
var bits = load_seeds(i / g.size) + u32(g.index);${hashInPlace('bits')}
bits += u32(i % g.period);${hashInPlace('bits')}
store_y(i, select(load_x(i) * ${factor}, 0.0, bits < ${threshold}u));`,
  }
}

/**
 * Computes y = addend + factor x for a range of columns. x has `from` columns, y has `to` columns,
 * and the range begins at column `shift` of y. LoRA adds its update in this way.
 */
export function columns({ from, to, shift, factor, x, addend, y }: OperationOf<'columns'>): Kernel {
  const type = vectorType(4)
  return {
    name: 'columns',
    buffers: {
      x: { memory: x, type },
      ...(addend && { addend: { memory: addend, type } }),
      y: { memory: y, type, writes: true },
    },
    integers: { inputs: from / 4, outputs: to / 4, shift: shift / 4 },
    threads: y.size / 4,
    body: `
let column = i % g.outputs - g.shift;
var value = ${addend ? 'load_addend(i)' : 'vec4f()'};
if (column >= 0 && column < g.inputs) { value += ${factor.toExponential()} * load_x(i / g.outputs * g.inputs + column); }
store_y(i, value);`,
  }
}

/**
 * Returns a kernel that stores the WGSL expression of `buildExpression` in each vector of `output`.
 * In that expression, the keys of `inputs` name the values of the inputs.
 */
function createPointwiseKernel(
  name: string,
  inputs: Record<string, Region>,
  output: Region,
  buildExpression: (type: string) => string,
  vectorWidth = chooseVectorWidth(output.size),
): Kernel {
  const type = vectorType(vectorWidth)
  return {
    name,
    buffers: {
      ...Object.fromEntries(Object.entries(inputs).map(([key, memory]) => [key, { memory, type }])),
      out: { memory: output, type, writes: true },
    },
    integers: {},
    threads: output.size / vectorWidth,
    body: `
${Object.keys(inputs)
  .map((key) => `let ${key} = load_${key}(i);`)
  .join('\n')}
store_out(i, ${buildExpression(type)});`,
  }
}
