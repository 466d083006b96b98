/*
 * A *slice* is a partial sum of a parameter's gradient, so that many threads can compute
 * one gradient (split-K). A single dispatch at the end of the step adds up the slices of
 * all parameters, always in the same order.
 */

import type { Parameter } from '../../../../models/types.ts'
import type { Region } from '../../../../plan/operations.ts'
import { arrayType, type Kernel } from '../../kernel.ts'
import type { Tiles } from '../../tiles.ts'

/**
 * In the final sum, a workgroup takes this many vectors of four floats. Several lanes (threads)
 * share each vector.
 */
const VECTORS_PER_WORKGROUP = 32
const FLOATS_PER_WORKGROUP = VECTORS_PER_WORKGROUP * 4
/**
 * The table of the final sum has an entry for each workgroup. It says where the slices are, how far
 * apart and how many, where their sum goes, and how many floats it has.
 */
const ENTRY_INTEGERS = 5

/**
 * Lays out the buffer of all slices. It lasts for the whole step, so a forward kernel can also
 * leave a ReLU's mask there for the backward pass.
 */
export class GradientSlices {
  /** The number of floats that are reserved so far. */
  private floats = 0
  private entries: number[] = []
  /** The loop iterations of a lane in the final sum, added up over all workgroups. */
  private rounds = 0
  /** number of floats that the final sum reads */
  private sliceFloats = 0
  private readonly reluMaskOffsets = new Map<Region, number>()
  /** number of lanes that share a vector */
  private readonly lanesPerVector: number

  constructor({ usesWorkgroupMemory, lanes }: Tiles) {
    this.lanesPerVector = usesWorkgroupMemory ? lanes / VECTORS_PER_WORKGROUP : 1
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

  get size(): number {
    return this.floats
  }

  /**
   * Returns the kernel that adds up all slices that were reserved since the last call. The list is
   * empty if there are none.
   */
  generateFinalSum(): Kernel[] {
    const { lanesPerVector, entries, rounds, sliceFloats } = this
    const workgroupCount = entries.length / ENTRY_INTEGERS
    if (workgroupCount === 0) return []
    this.entries = []
    this.rounds = 0
    this.sliceFloats = 0
    const lanes = VECTORS_PER_WORKGROUP * lanesPerVector
    const isShared = lanesPerVector > 1
    const sumOverLanes = `
rows[lane] = sum;
workgroupBarrier();
if (lane >= ${VECTORS_PER_WORKGROUP}) { return; }
for (var row = 1; row < ${lanesPerVector}; row++) { sum += rows[lane + row * ${VECTORS_PER_WORKGROUP}]; }`
    return [
      {
        name: isShared ? 'sum of slices' : 'plain sum of slices',
        buffers: {
          slices: { memory: 'slices', type: 'vec4f', floats: sliceFloats },
          entries: { memory: 'entries', type: 'i32' },
          gradient: {
            memory: 'gradient',
            type: 'f32',
            writes: true,
            floats: workgroupCount * FLOATS_PER_WORKGROUP,
          },
        },
        integers: {},
        entries,
        threads: workgroupCount * lanes,
        ...(isShared && {
          workgroup: { size: lanes, shared: { rows: arrayType('vec4f', lanes) } },
        }),
        loops: [rounds / workgroupCount],
        body: `
${isShared ? '' : `let group = i / ${lanes};\nlet lane = i % ${lanes};`}
let entry = g.entries + group * ${ENTRY_INTEGERS};
let column = lane % ${VECTORS_PER_WORKGROUP};
let first = load_entries(entry) + column;
let stride = load_entries(entry + 1);
let left = load_entries(entry + 4) - column * 4;
let count = select(0, load_entries(entry + 2), left > 0);
var sum = vec4f();
for (var slice = lane / ${VECTORS_PER_WORKGROUP}; slice < count; slice += ${lanesPerVector}) { sum += load_slices(first + slice * stride); }
${isShared ? sumOverLanes : ''}
for (var c = 0; c < min(left, 4); c++) { store_gradient(load_entries(entry + 3) + lane * 4 + c, sum[c]); }`,
      },
    ]
  }
}
