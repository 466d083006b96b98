/*
 * Generates the WGSL around the body of a shader for vectors (shaders.ts). The body has these names:
 * - its arguments, which are read from the operation's row of `table`. Further words of the row
 *   begin at `rest`.
 * - `first` is the thread among `threads`; `group` is its workgroup, and `lane` its place there.
 * - `word(span, i)` and `value(span, i)` read, and `storeWord` and `store` write.
 *
 * Operations that share a dispatch all get the threads of the largest one, so bodies check bounds.
 */

import { repeatLines } from '../kernel.ts'
import type { Shader } from '../pipelines.ts'

/** The size of a workgroup, which is the most that compatibility mode allows. */
export const LANES = 128
/** WebGPU guarantees eight storage buffers, of which the table takes one. */
export const MAX_PAGES = 7

interface ShaderDefinition {
  name: string
  /** In the order of the row. */
  parameters: Record<string, 'span' | 'u32' | 'f32'>
  body: string
  /** Functions and workgroup memory. */
  declarations?: string
  /** Whether the body has `increase(span, i, amount)`, which adds atomically. */
  isAtomic?: boolean
}

export interface VectorShader extends ShaderDefinition {
  id: number
  /** The generated shaders, by their number of pages. */
  variants: Shader[]
}

let shaderCount = 0

export const defineShader = (definition: ShaderDefinition): VectorShader => ({
  ...definition,
  id: shaderCount++,
  variants: [],
})

export function generateVectorShader(shader: VectorShader, pageCount = 1): Shader {
  shader.variants[pageCount] ??= {
    name: shader.name,
    code: generateCode(shader, pageCount),
    writes: [false, ...Array<boolean>(pageCount).fill(true)],
    hasDynamicOffset: true,
  }
  return shader.variants[pageCount]
}

function generateCode(
  { parameters, body, declarations = '', isAtomic }: ShaderDefinition,
  pageCount: number,
): string {
  /** A span is the number of its page, and its first word there. */
  const onPage = (statement: (element: string) => string) =>
    `${repeatLines(pageCount - 1, (k) => `if (span.x == ${k + 1}u) { ${statement(`page${k + 1}[span.y + i]`)} }`)}
${statement('page0[span.y + i]')}`
  const accessors = isAtomic
    ? `fn word(span: vec2u, i: u32) -> u32 { ${onPage((at) => `return atomicLoad(&${at});`)} }
fn storeWord(span: vec2u, i: u32, bits: u32) { ${onPage((at) => `atomicStore(&${at}, bits); return;`)} }
fn increase(span: vec2u, i: u32, amount: u32) -> u32 { ${onPage((at) => `return atomicAdd(&${at}, amount);`)} }`
    : `fn word(span: vec2u, i: u32) -> u32 { ${onPage((at) => `return ${at};`)} }
fn storeWord(span: vec2u, i: u32, bits: u32) { ${onPage((at) => `${at} = bits; return;`)} }`
  let wordCount = 0
  const nextWord = () => `table[row + ${wordCount++}u]`
  const readers = {
    span: () => `vec2u(${nextWord()}, ${nextWord()})`,
    u32: nextWord,
    f32: () => `bitcast<f32>(${nextWord()})`,
  }
  const lines = Object.entries(parameters).map(
    ([name, type]) => `let ${name} = ${readers[type]()};`,
  )
  return `struct Rows { start: u32, length: u32 }
@group(0) @binding(0) var<uniform> tableRows: Rows;
@group(0) @binding(1) var<storage, read> table: array<u32>;
${repeatLines(pageCount, (k) => `@group(0) @binding(${k + 2}) var<storage, read_write> page${k}: array<${isAtomic ? 'atomic<u32>' : 'u32'}>;`)}
${accessors}
fn value(span: vec2u, i: u32) -> f32 { return bitcast<f32>(word(span, i)); }
fn store(span: vec2u, i: u32, x: f32) { storeWord(span, i, bitcast<u32>(x)); }
${declarations}
@compute @workgroup_size(${LANES}) fn main(@builtin(workgroup_id) id: vec3u, @builtin(num_workgroups) grid: vec3u, @builtin(local_invocation_index) lane: u32) {
let row = tableRows.start + id.z * tableRows.length;
let group = id.x;
let first = group * ${LANES}u + lane;
let threads = grid.x * ${LANES}u;
${lines.join('\n')}
let rest = row + ${wordCount}u;
${body}
}`
}

const scratchFloat = new Float32Array(1)
const scratchBits = new Uint32Array(scratchFloat.buffer)

/** Returns the word of an argument of the type f32. */
export function toBits(value: number): number {
  scratchFloat[0] = value
  return scratchBits[0]
}
