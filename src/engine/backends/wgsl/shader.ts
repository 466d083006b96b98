/*
 * Generates the WGSL source of a kernel (kernel.ts): the uniform block `g` with its integers, its
 * buffers with their load and store functions, and an entry point around its body. If a dispatch
 * computes several networks, `apart_name` is the distance between their parts of a buffer.
 */

import { generateAccessors, getStoredType, isFloat16 } from './float16-storage.ts'
import { type Kernel, WORKGROUP_SIZE, WORKGROUPS_PER_ROW } from './kernel.ts'

const THREADS_PER_ROW = WORKGROUPS_PER_ROW * WORKGROUP_SIZE

/** Returns the complete shader. Kernels that differ only in their integers have the same one. */
export function generateShader({
  buffers,
  integers,
  body,
  workgroup,
  networkStrides,
}: Kernel): string {
  const fields = [
    'threads',
    ...Object.keys(integers),
    ...Object.keys(networkStrides ?? {}).map((name) => `apart_${name}`),
  ]
  // This is all WGSL that may call the load and store functions. A buffer's `gate` is a condition
  // in its store function.
  const accessingCode = [body, ...Object.values(buffers).map(({ gate }) => gate)].join()
  const declarations = Object.entries(buffers).flatMap(([name, binding], index) => [
    `@group(0) @binding(${index + 1}) var<storage, ${binding.writes ? 'read_write' : 'read'}> ${name}: array<${getStoredType(binding)}>;`,
    ...generateAccessors(name, binding, accessingCode, networkStrides !== undefined),
  ])
  const extension = Object.values(buffers).some(({ memory }) => isFloat16(memory))
    ? 'enable f16;\n'
    : ''
  const hasSubgroups = workgroup?.hasSubgroups
  const subgroupExtension = hasSubgroups ? 'enable subgroups;\n' : ''
  const subgroupParameter = hasSubgroups ? ', @builtin(subgroup_size) subgroupSize: u32' : ''
  const header = `${extension}${subgroupExtension}struct Integers { ${fields.map((field) => `${field}: i32`).join(', ')} }
@group(0) @binding(0) var<uniform> g: Integers;
${networkStrides ? 'var<private> network: i32;\n' : ''}${declarations.join('\n')}`
  const networkSelection = networkStrides ? 'network = i32(id.z);\n' : ''
  if (workgroup)
    return `${header}
${Object.entries(workgroup.shared)
  .map(([name, type]) => `var<workgroup> ${name}: ${type};`)
  .join('\n')}
@compute @workgroup_size(${workgroup.size}) fn main(@builtin(workgroup_id) id: vec3u, @builtin(local_invocation_index) index: u32${subgroupParameter}) {
${networkSelection}let group = i32(id.x + id.y * ${WORKGROUPS_PER_ROW}u);
let lane = i32(index);
if (group * ${workgroup.size} >= g.threads) { return; }
${body}
}`
  return `${header}
@compute @workgroup_size(${WORKGROUP_SIZE}) fn main(@builtin(global_invocation_id) id: vec3u) {
${networkSelection}let i = i32(id.x + id.y * ${THREADS_PER_ROW}u);
if (i >= g.threads) { return; }
${body}
}`
}
