/*
 * WGSL for a sum over all lanes (threads) of a workgroup, through shared memory or with subgroup
 * operations.
 */

import { arrayType } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'

/**
 * Number of lanes that add up an array with a value from each lane of a workgroup. There are so few
 * that every lane can then read all of their results.
 */
export const REDUCING_LANES = 16

/** Returns WGSL for the sum of every sixteenth element of an array, from `lane` on. */
export const sumStrided = (array: string, lanes: number) =>
  Array.from(
    { length: lanes / REDUCING_LANES },
    (_, k) => `${array}[lane + ${k * REDUCING_LANES}]`,
  ).join(' + ')

/**
 * Returns the shared memory that sums over a workgroup need, and `sumOverWorkgroup`. That function
 * returns WGSL that gives every lane the sum of `value` over all lanes, in a variable with one of
 * these names. A `subgroupSize` of 0 means that no subgroup operations are used.
 */
export function describeWorkgroupSums<Name extends string>(
  names: Name[],
  lanes: number,
  { subgroupSize }: Pick<Tiles, 'subgroupSize'>,
) {
  const sumElements = (array: string, count: number) =>
    Array.from({ length: count }, (_, r) => `${array}[${r}]`).join(' + ')
  if (subgroupSize === 0)
    return {
      workgroup: {
        size: lanes,
        shared: { sums: arrayType('f32', lanes), rows: arrayType('f32', REDUCING_LANES) },
      },
      sumOverWorkgroup: (name: Name, value: string) => `
sums[lane] = ${value};
workgroupBarrier();
if (lane < ${REDUCING_LANES}) { rows[lane] = ${sumStrided('sums', lanes)}; }
workgroupBarrier();
let ${name} = ${sumElements('rows', REDUCING_LANES)};`,
    }
  // WGSL does not promise that a subgroup consists of neighboring lanes, so the backend's self-test
  // decides whether this variant works. Larger subgroups leave zeros in the array.
  const subgroupCount = Math.ceil(lanes / subgroupSize)
  return {
    workgroup: {
      size: lanes,
      shared: Object.fromEntries(
        names.map((name) => [`${name}Parts`, arrayType('f32', subgroupCount)]),
      ),
      hasSubgroups: true,
    },
    sumOverWorkgroup: (name: Name, value: string) => `
let ${name}Part = subgroupAdd(${value});
if (index % subgroupSize == 0u) { ${name}Parts[index / subgroupSize] = ${name}Part; }
workgroupBarrier();
let ${name} = ${sumElements(`${name}Parts`, subgroupCount)};`,
  }
}

/**
 * For a workgroup whose lanes form a grid of `down` rows and `across` columns, both powers of two.
 * `sum` returns WGSL that replaces a variable by its sum over the lanes of the same column.
 */
export function describeColumnSums(type: string, across: number, down: number) {
  // With two stages of about equal length, no lane reads many values.
  const reducingRows = 1 << ((31 - Math.clz32(down)) >> 1)
  const addElements = (count: number, element: (k: number) => string) =>
    Array.from({ length: count }, (_, k) => element(k)).join(' + ')
  const reducingLanes = reducingRows * across
  return {
    shared: {
      columnTerms: arrayType(type, down * across),
      columnSums: arrayType(type, reducingLanes),
    },
    sum: (name: string) => `
columnTerms[lane] = ${name};
workgroupBarrier();
if (lane < ${reducingLanes}) { columnSums[lane] = ${addElements(down / reducingRows, (k) => `columnTerms[lane + ${k * reducingLanes}]`)}; }
workgroupBarrier();
${name} = ${addElements(reducingRows, (k) => `columnSums[lane % ${across} + ${k * across}]`)};`,
  }
}
