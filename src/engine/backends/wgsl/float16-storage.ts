/*
 * How kernels store their numbers. With `wgsl-f16`, activations and their gradients are float16 in
 * memory, which halves the memory traffic; arithmetic and sums stay float32. Each kernel exists
 * once, and reads and writes through functions that this file writes for either type.
 */

import { listRegions, type Operation, type Region } from '../../plan/operations.ts'
import type { Binding, ElementType, Kernel } from './kernel.ts'

/**
 * The loss scale is this factor times the number of predictions in a batch. Measured for one
 * prediction, the largest gradients were 2^2 (a GPT before training), and the typical gradient of a
 * layer was at least 2^-16 (a fully trained CNN). Scaling puts them between 2^-8 and 2^10. Float16
 * has full precision from 2^-14 to 2^16.
 */
const GRADIENT_SCALE = 2 ** 8

/**
 * Marks the activations of a plan and their gradients as float16. Images, statistics, logits and
 * losses stay float32, and so do the vectors: weights, their gradient, and what algorithms keep.
 * @returns the loss scale, by which gradients of activations are multiplied; a power of two, which
 * changes no bits of a float32
 */
export function markFloat16Regions(operations: Operation[]): number {
  const float32Regions = new Set(operations.flatMap(listFloat32Regions))
  for (const region of operations.flatMap(listRegions)) region.half = !float32Regions.has(region)
  const loss = operations.find((operation) => 'dLogits' in operation)
  if (!loss) return 1
  const rowsAsPowerOfTwo = 2 ** (32 - Math.clz32(loss.rows - 1))
  return GRADIENT_SCALE * rowsAsPowerOfTwo
}

function listFloat32Regions(operation: Operation): Region[] {
  if (operation.op === 'images' || operation.op === 'tied-gradient' || 'dLogits' in operation)
    return listRegions(operation)
  if ('statistics' in operation) return [operation.statistics]
  return 'logSums' in operation ? [operation.logSums] : []
}

/**
 * Lets a kernel multiply the gradient of the logits by the loss scale, and divide the gradients of
 * weights by it.
 */
export function scaleLoss(kernel: Kernel, operation: Operation | null, lossScale: number): Kernel {
  if (operation?.op === 'tied-gradient') return kernel
  const dLogits = operation && 'dLogits' in operation ? operation.dLogits : null
  const scaleBinding = (binding: Binding): Binding => {
    if (binding.memory === 'gradient') return { ...binding, factor: 1 / lossScale }
    return binding.memory === dLogits ? { ...binding, factor: lossScale } : binding
  }
  return {
    ...kernel,
    buffers: Object.fromEntries(
      Object.entries(kernel.buffers).map(([name, binding]) => [name, scaleBinding(binding)]),
    ),
  }
}

const float16Types: Partial<Record<ElementType, string>> = {
  f32: 'f16',
  vec2f: 'vec2h',
  vec4f: 'vec4h',
}

/** Returns the type that a buffer's elements have in memory. */
export const getStoredType = ({ memory, type }: Binding): string =>
  isFloat16(memory) ? (float16Types[type] as string) : type

export const isFloat16 = (memory: Binding['memory']): boolean =>
  typeof memory === 'object' && memory.half === true

const bytesByType: Record<ElementType, number> = { f32: 4, vec2f: 8, vec4f: 16, u32: 4, i32: 4 }

/** Returns the size of a buffer's elements in memory. */
export const getElementBytes = ({ memory, type }: Binding): number =>
  bytesByType[type] / (isFloat16(memory) ? 2 : 1)

/**
 * Returns WGSL for `round_NAME`, which rounds a float32 to the 11 bits of a float16, with ties to
 * even. WGSL lets a conversion take either neighbor, and Direct3D takes the one toward zero. Such
 * errors would add up over the layers. After this rounding, converting a normal number is exact.
 * The carry could turn a NaN into a number, so those stay as they are.
 */
export function generateRounding(name: string, type: ElementType): string {
  const bits = type === 'f32' ? 'u32' : type.replace('f', 'u')
  return `fn round_${name}(value: ${type}) -> ${type} {
let bits = bitcast<${bits}>(value);
let rounded = (bits + ${bits}(0xfffu) + ((bits >> ${bits}(13u)) & ${bits}(1u))) & ${bits}(0xffffe000u);
return bitcast<${type}>(select(rounded, bits, (bits & ${bits}(0x7fffffffu)) > ${bits}(0x7f800000u)));
}`
}

/**
 * Returns WGSL for the load and store functions of a buffer, as far as a kernel's body uses them.
 *
 * A loaded float16 is multiplied by `min(g.threads, 1)`, which is always 1, but not known to the
 * compiler. Without that, AMD's compiler converts the value again in each multiplication that uses
 * it, which takes twice as long.
 * @param hasSeveralNetworks whether the dispatch computes several workers' copies of the model
 */
export function generateAccessors(
  name: string,
  binding: Binding,
  body: string,
  hasSeveralNetworks: boolean,
): string[] {
  const { type, factor = 1, gate } = binding
  const storedType = getStoredType(binding)
  const element = `${name}[${hasSeveralNetworks ? `network * g.apart_${name} + ` : ''}at]`
  const loaded = isFloat16(binding.memory)
    ? `${type}(${element}) * f32(min(g.threads, 1))`
    : element
  const value = factor === 1 ? 'value' : `value * ${factor}`
  const gated = gate ? `select(${type}(), ${value}, ${gate} > ${type}())` : value
  const stored = isFloat16(binding.memory) ? `round_${name}(${gated})` : gated
  const functions: string[] = []
  if (body.includes(`load_${name}(`))
    functions.push(`fn load_${name}(at: i32) -> ${type} { return ${loaded}; }`)
  if (body.includes(`store_${name}(`)) {
    if (isFloat16(binding.memory)) functions.push(generateRounding(name, type))
    functions.push(
      `fn store_${name}(at: i32, value: ${type}) { ${element} = ${storedType}(${stored}); }`,
    )
  }
  return functions
}
