import type { Parameter } from '../../../../models/types.ts'
import type { Region } from '../../../../plan/operations.ts'
import { arrayOf, type Kernel } from '../../kernel.ts'

/**
 * In the final sum, a workgroup takes COLUMNS vectors of four floats, and several lanes share each.
 */
const COLUMNS = 32
const FLOATS = COLUMNS * 4
/** number of integers in a workgroup's entry in the table */
const ENTRY = 5

/**
 * Gradients that kernels write in slices, so that many workgroups can compute one gradient. A
 * single dispatch at the end of the step adds up the slices of all parameters, always in the same
 * order. Their buffer lasts for the whole step, so kernels can also leave notes there for later
 * ones.
 */
export class Slices {
  private floats = 0
  private readonly entries: number[] = []
  private rounds = 0
  /** number of floats that the final sum reads */
  private summed = 0
  private readonly notes = new Map<Region, number>()
  /** number of lanes that share a vector */
  private readonly rows: number

  constructor(lanes: number) {
    this.rows = lanes / COLUMNS
  }

  /**
   * Reserves room for `count` slices of a parameter's gradient. The first slice begins at `at`, and
   * the next ones follow every `stride` floats.
   */
  reserve({ offset, size }: Parameter, count: number): { at: number; stride: number } {
    const at = this.floats
    const stride = Math.ceil(size / 4) * 4
    this.floats += count * stride
    this.summed += count * stride
    for (let done = 0; done < size; done += FLOATS) {
      this.entries.push(
        (at + done) / 4,
        stride / 4,
        count,
        offset + done,
        Math.min(FLOATS, size - done),
      )
      this.rounds += Math.ceil(count / this.rows)
    }
    return { at, stride }
  }

  /**
   * Reserves room for a note about a region, and returns where it begins.
   * @param floats a multiple of 4
   */
  reserveNote(about: Region, floats: number): number {
    this.notes.set(about, this.floats)
    this.floats += floats
    return this.floats - floats
  }

  /** Returns where the note about a region begins, or null if no kernel leaves one. */
  noteAbout(region: Region): number | null {
    return this.notes.get(region) ?? null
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

  /** Returns the final sum, which is empty if no kernel has left slices. */
  sum(): Kernel[] {
    const { rows } = this
    const groups = this.entries.length / ENTRY
    if (groups === 0) return []
    return [
      {
        name: 'sum of slices',
        buffers: {
          slices: { at: 'slices', as: 'vec4f', floats: this.summed },
          sums: { at: 'sums', as: 'i32' },
          gradient: { at: 'gradient', as: 'f32', writes: true, floats: groups * FLOATS },
        },
        integers: {},
        threads: groups * COLUMNS * rows,
        workgroup: { size: COLUMNS * rows, shared: { rows: arrayOf('vec4f', COLUMNS * rows) } },
        loops: [this.rounds / groups],
        body: `
let entry = group * ${ENTRY};
let column = lane % ${COLUMNS};
let left = load_sums(entry + 4) - column * 4;
var sum = vec4f();
if (left > 0) {
  for (var slice = lane / ${COLUMNS}; slice < load_sums(entry + 2); slice += ${rows}) { sum += load_slices(load_sums(entry) + slice * load_sums(entry + 1) + column); }
}
rows[lane] = sum;
workgroupBarrier();
if (lane < ${COLUMNS} && left > 0) {
  for (var row = 1; row < ${rows}; row++) { sum += rows[lane + row * ${COLUMNS}]; }
  for (var c = 0; c < min(left, 4); c++) { store_gradient(load_sums(entry + 3) + lane * 4 + c, sum[c]); }
}`,
      },
    ]
  }
}
