/**
 * One cell of a confusion matrix: how many test images of one class a model assigns to another
 * class, or to the right one.
 */
export interface ConfusionCell {
  actual: number
  predicted: number
  count: number
  /** number of test images of the actual class */
  total: number
}

/** A confusion matrix of shape [classes, classes], stored by rows. Rows are the actual classes. */
export class Confusion {
  readonly classes: number
  private readonly totals: number[]

  constructor(private readonly counts: Uint32Array) {
    this.classes = Math.sqrt(counts.length)
    this.totals = Array.from({ length: this.classes }, (_, actual) =>
      counts
        .subarray(actual * this.classes, (actual + 1) * this.classes)
        .reduce((a, b) => a + b, 0),
    )
  }

  at(actual: number, predicted: number): ConfusionCell {
    return {
      actual,
      predicted,
      count: this.counts[actual * this.classes + predicted],
      total: this.totals[actual],
    }
  }

  /** The most frequent mistakes, at most `most` of them. */
  worst(most: number): ConfusionCell[] {
    return [...this.counts.keys()]
      .map((index) => this.at(Math.floor(index / this.classes), index % this.classes))
      .filter(({ actual, predicted, count }) => actual !== predicted && count > 0)
      .sort((a, b) => b.count - a.count || b.count / b.total - a.count / a.total)
      .slice(0, most)
  }
}

/** The cell's share of the images of its class, from 0 to 1. */
export const shareOf = ({ count, total }: ConfusionCell) => (total === 0 ? 0 : count / total)

const moves: Record<string, readonly [number, number]> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
}

export interface MatrixProps {
  confusion: Confusion
  classes: string[]
  /** the cell that is described below the matrix */
  cell: ConfusionCell | null
  onCell(cell: ConfusionCell): void
}

/**
 * The cell to which an arrow key leads from another one, within the matrix; null for other keys.
 */
export function movedCell(
  confusion: Confusion,
  from: ConfusionCell | null,
  key: string,
): ConfusionCell | null {
  const move = moves[key]
  if (!move) return null
  const last = confusion.classes - 1
  const to = (at: number, by: number) => Math.min(last, Math.max(0, at + by))
  return from
    ? confusion.at(to(from.actual, move[0]), to(from.predicted, move[1]))
    : confusion.at(0, 0)
}
