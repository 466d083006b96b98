/*
 * A *slice* is one workgroup's partial sum of a parameter's gradient, so that many workgroups can
 * compute one gradient (split-K). A single dispatch at the end of the step adds up the slices of
 * all parameters, always in the same order.
 */

import type { Parameter } from '../../../../models/types.ts'
import type { Region } from '../../../../plan/operations.ts'
import { arrayType, type Kernel } from '../../kernel.ts'

/**
 * In the final sum, a workgroup takes this many vectors of four floats. Several lanes (threads)
 * share each vector.
 */
const VECTORS_PER_WORKGROUP = 32
const FLOATS_PER_WORKGROUP = VECTORS_PER_WORKGROUP * 4
/** The number of integers in a workgroup's entry in `GradientSlices.table`. */
const ENTRY_INTEGERS = 5

/**
 * Lays out the buffer of all slices. It lasts for the whole step, so a forward kernel can also
 * leave a ReLU's mask there for the backward pass.
 */
export class GradientSlices {
  /** The number of floats that are reserved so far. */
  private floats = 0
  private readonly entries: number[] = []
  /** The loop iterations of a lane in the final sum, added up over all workgroups. */
  private rounds = 0
  /** number of floats that the final sum reads */
  private sliceFloats = 0
  private readonly reluMaskOffsets = new Map<Region, number>()
  /** number of lanes that share a vector */
  private readonly lanesPerVector: number

  constructor(lanes: number) {
    this.lanesPerVector = lanes / VECTORS_PER_WORKGROUP
  }

  /**
   * Reserves room for `count` slices of a parameter's gradient. The first slice begins at `start`,
   * and the next ones follow every `stride` floats.
   */
  reserve({ offset, size }: Parameter, count: number): { start: number; stride: number } {
    const start = this.floats
    const stride = Math.ceil(size / 4) * 4
    this.floats += count * stride
    this.sliceFloats += count * stride
    for (let summedFloats = 0; summedFloats < size; summedFloats += FLOATS_PER_WORKGROUP) {
      this.entries.push(
        (start + summedFloats) / 4,
        stride / 4,
        count,
        offset + summedFloats,
        Math.min(FLOATS_PER_WORKGROUP, size - summedFloats),
      )
      this.rounds += Math.ceil(count / this.lanesPerVector)
    }
    return { start, stride }
  }

  /**
   * Reserves room for the mask of the ReLU that has written a region, and returns where it begins.
   * @param floats a multiple of 4
   */
  reserveReluMask(region: Region, floats: number): number {
    this.reluMaskOffsets.set(region, this.floats)
    this.floats += floats
    return this.floats - floats
  }

  /** Returns where a region's ReLU mask begins, or null if no kernel writes one. */
  findReluMask(region: Region): number | null {
    return this.reluMaskOffsets.get(region) ?? null
  }

  /**
   * The table that the final sum reads. Each entry says where the slices are, how far apart and how
   * many, where their sum goes, and how many floats it has.
   */
  get table(): Int32Array<ArrayBuffer> {
    return Int32Array.from(this.entries)
  }

  get size(): number {
    return this.floats
  }

  /** Returns the kernel of the final sum in a list, which is empty if no kernel has left slices. */
  generateFinalSum(): Kernel[] {
    const { lanesPerVector } = this
    const workgroupCount = this.entries.length / ENTRY_INTEGERS
    if (workgroupCount === 0) return []
    return [
      {
        name: 'sum of slices',
        buffers: {
          slices: { memory: 'slices', type: 'vec4f', floats: this.sliceFloats },
          sums: { memory: 'sums', type: 'i32' },
          gradient: {
            memory: 'gradient',
            type: 'f32',
            writes: true,
            floats: workgroupCount * FLOATS_PER_WORKGROUP,
          },
        },
        integers: {},
        threads: workgroupCount * VECTORS_PER_WORKGROUP * lanesPerVector,
        workgroup: {
          size: VECTORS_PER_WORKGROUP * lanesPerVector,
          shared: { rows: arrayType('vec4f', VECTORS_PER_WORKGROUP * lanesPerVector) },
        },
        loops: [this.rounds / workgroupCount],
        body: `
let entry = group * ${ENTRY_INTEGERS};
let column = lane % ${VECTORS_PER_WORKGROUP};
let left = load_sums(entry + 4) - column * 4;
var sum = vec4f();
if (left > 0) {
  for (var slice = lane / ${VECTORS_PER_WORKGROUP}; slice < load_sums(entry + 2); slice += ${lanesPerVector}) { sum += load_slices(load_sums(entry) + slice * load_sums(entry + 1) + column); }
}
rows[lane] = sum;
workgroupBarrier();
if (lane < ${VECTORS_PER_WORKGROUP} && left > 0) {
  for (var row = 1; row < ${lanesPerVector}; row++) { sum += rows[lane + row * ${VECTORS_PER_WORKGROUP}]; }
  for (var c = 0; c < min(left, 4); c++) { store_gradient(load_sums(entry + 3) + lane * 4 + c, sum[c]); }
}`,
      },
    ]
  }
}
