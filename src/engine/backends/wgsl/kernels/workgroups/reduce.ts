import { arrayOf } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'

/**
 * Number of lanes that add up an array with a value from each lane of a workgroup. There are so few
 * that every lane can then read all of their results.
 */
export const ROWS = 16

/** Returns WGSL for the sum of every sixteenth element of an array, from `lane` on. */
export const addRows = (array: string, lanes: number) =>
  Array.from({ length: lanes / ROWS }, (_, k) => `${array}[lane + ${k * ROWS}]`).join(' + ')

/**
 * Sums over a workgroup: `total` returns WGSL that sets one of the names to the sum of `value`, in
 * every lane.
 */
export function totalsOf<Name extends string>(
  names: Name[],
  lanes: number,
  { subgroupSize }: Pick<Tiles, 'subgroupSize'>,
) {
  const all = (array: string, count: number) =>
    Array.from({ length: count }, (_, r) => `${array}[${r}]`).join(' + ')
  if (subgroupSize === 0)
    return {
      workgroup: {
        size: lanes,
        shared: { sums: arrayOf('f32', lanes), rows: arrayOf('f32', ROWS) },
      },
      total: (name: Name, value: string) => `
sums[lane] = ${value};
workgroupBarrier();
if (lane < ${ROWS}) { rows[lane] = ${addRows('sums', lanes)}; }
workgroupBarrier();
let ${name} = ${all('rows', ROWS)};`,
    }
  // WGSL does not promise that a subgroup consists of neighboring lanes, so the self-test decides.
  // Larger subgroups leave zeros in the array.
  const count = Math.ceil(lanes / subgroupSize)
  return {
    workgroup: {
      size: lanes,
      shared: Object.fromEntries(names.map((name) => [`${name}Parts`, arrayOf('f32', count)])),
      hasSubgroups: true,
    },
    total: (name: Name, value: string) => `
let ${name}Part = subgroupAdd(${value});
if (index % subgroupSize == 0u) { ${name}Parts[index / subgroupSize] = ${name}Part; }
workgroupBarrier();
let ${name} = ${all(`${name}Parts`, count)};`,
  }
}
