import { activate, arithmeticOf } from '../../../models/activations.ts'
import { dropoutOf } from '../../../models/dropout.ts'
import type { OperationOf, Region } from '../../../plan/operations.ts'
import { type Kernel, typeOf, widthFor } from '../kernel.ts'

export const relu = ({ x, y }: OperationOf<'relu'>): Kernel =>
  pointwise('relu', { x }, y, (type) => `max(x, ${type}())`)

export const reluGradient = ({ y, dy, dx }: OperationOf<'relu-gradient'>): Kernel =>
  pointwise('relu gradient', { y, dy }, dx, (type) => `select(${type}(), dy, y > ${type}())`)

export const add = ({ a, b, y }: OperationOf<'add'>): Kernel =>
  pointwise('add', { a, b }, y, () => 'a + b')

const symbols: Record<string, string> = { add: '+', sub: '-', mul: '*', div: '/' }

/**
 * Writes a row of the table of activations as one expression. Compilers find the parts that it
 * repeats.
 */
export function activation(operation: OperationOf<'activation' | 'activation-gradient'>): Kernel {
  const { fn, x } = operation
  const formula = (dy?: string) => (type: string) => {
    const arithmetic = arithmeticOf<string>(
      (name, ...operands) => {
        const [a, b] = operands.map((operand) =>
          typeof operand === 'number' ? `${type}(${operand.toExponential()})` : operand,
        )
        if (name === 'above') return `select(${type}(), ${type}(1.0), ${a} > ${b})`
        if (name === 'overRoot') return `(${a} * inverseSqrt(${b}))`
        return name in symbols ? `(${a} ${symbols[name]} ${b})` : `${name}(${a}, ${b})`
      },
      (a) => `exp(${a})`,
    )
    return activate(arithmetic, operation, 'x', dy)
  }
  if (operation.op === 'activation') return pointwise(fn, { x }, operation.y, formula())
  return pointwise(`${fn} gradient`, { x, dy: operation.dy }, operation.dx, formula('dy'))
}

export const gelu = ({ x, y }: OperationOf<'gelu'>): Kernel =>
  pointwise('gelu', { x }, y, () => geluOf('x'), 1)

export const geluGradient = ({ x, dy, dx }: OperationOf<'gelu-gradient'>): Kernel =>
  pointwise('gelu gradient', { x, dy }, dx, () => `dy * ${geluSlope('x')}`, 1)

/**
 * Returns WGSL for x Phi(x), where x is a float or a vector. Phi uses Abramowitz and Stegun's erf
 * (7.1.26; error at most 1.5e-7).
 */
export const geluOf = (x: string): string => `${x} * ${PHI(x)}`

export const geluSlope = (x: string): string =>
  `(${PHI(x)} + ${x} * ${1 / Math.sqrt(2 * Math.PI)} * exp(-0.5 * ${x} * ${x}))`

/** Returns WGSL for the normal distribution function. */
const PHI = (x: string) => {
  const t = `(1.0 / (1.0 + ${0.3275911 / Math.SQRT2} * abs(${x})))`
  const tail = `${t} * (0.254829592 + ${t} * (-0.284496736 + ${t} * (1.421413741 + ${t} * (-1.453152027 + ${t} * 1.061405429))))`
  return `(0.5 + 0.5 * sign(${x}) * (1.0 - ${tail} * exp(-0.5 * ${x} * ${x})))`
}

/**
 * Each thread computes one value. The random bits are those of models/dropout.ts, and `mixed` is
 * `mixBits` in random.ts.
 */
export function dropout({ batch, rate, index, period, x, y }: OperationOf<'dropout'>): Kernel {
  const { threshold, factor } = dropoutOf(rate)
  const mixed = (name: string) => `
${name} = (${name} ^ (${name} >> 16u)) * 0x85ebca6bu;
${name} = (${name} ^ (${name} >> 13u)) * 0xc2b2ae35u;
${name} = ${name} ^ (${name} >> 16u);`
  return {
    name: 'dropout',
    buffers: {
      x: { at: x, as: 'f32' },
      seeds: { at: 'seeds', as: 'u32' },
      y: { at: y, as: 'f32', writes: true },
    },
    integers: { size: x.size / batch, index, period },
    threads: x.size,
    body: `
var bits = load_seeds(i / g.size) + u32(g.index);${mixed('bits')}
bits += u32(i % g.period);${mixed('bits')}
store_y(i, select(load_x(i) * ${factor}, 0.0, bits < ${threshold}u));`,
  }
}

/** Each thread computes four values. */
export function columns({ from, to, shift, factor, x, addend, y }: OperationOf<'columns'>): Kernel {
  const as = typeOf(4)
  return {
    name: 'columns',
    buffers: {
      x: { at: x, as },
      ...(addend && { addend: { at: addend, as } }),
      y: { at: y, as, writes: true },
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

function pointwise(
  name: string,
  inputs: Record<string, Region>,
  output: Region,
  value: (type: string) => string,
  width = widthFor(output.size),
): Kernel {
  const as = typeOf(width)
  return {
    name,
    buffers: {
      ...Object.fromEntries(Object.entries(inputs).map(([key, at]) => [key, { at, as }])),
      out: { at: output, as, writes: true },
    },
    integers: {},
    threads: output.size / width,
    body: `
${Object.keys(inputs)
  .map((key) => `let ${key} = load_${key}(i);`)
  .join('\n')}
store_out(i, ${value(as)});`,
  }
}
