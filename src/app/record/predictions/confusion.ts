/*
 * A confusion matrix, and the keyboard navigation between its cells.
 */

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
  readonly classCount: number
  private readonly rowTotals: number[]

  constructor(private readonly counts: Uint32Array) {
    this.classCount = Math.sqrt(counts.length)
    this.rowTotals = Array.from({ length: this.classCount }, (_, actual) =>
      counts
        .subarray(actual * this.classCount, (actual + 1) * this.classCount)
        .reduce((a, b) => a + b, 0),
    )
  }

  at(actual: number, predicted: number): ConfusionCell {
    return {
      actual,
      predicted,
      count: this.counts[actual * this.classCount + predicted],
      total: this.rowTotals[actual],
    }
  }

  /** Returns up to `maxCount` off-diagonal cells, largest first. */
  listTopMistakes(maxCount: number): ConfusionCell[] {
    return [...this.counts.keys()]
      .map((index) => this.at(Math.floor(index / this.classCount), index % this.classCount))
      .filter(({ actual, predicted, count }) => actual !== predicted && count > 0)
      .sort((a, b) => b.count - a.count || b.count / b.total - a.count / a.total)
      .slice(0, maxCount)
  }
}

/** Returns the cell's share of the images of its actual class, from 0 to 1. */
export const computeCellShare = ({ count, total }: ConfusionCell) =>
  total === 0 ? 0 : count / total

const movesByKey: Record<string, readonly [number, number]> = {
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
}

export interface ConfusionViewProps {
  confusion: Confusion
  classes: string[]
  /** the cell that is described below the matrix */
  cell: ConfusionCell | null
  onCell(cell: ConfusionCell): void
}

/**
 * Returns the cell to which an arrow key leads, staying within the matrix. Returns null for other
 * keys.
 */
export function findAdjacentCell(
  confusion: Confusion,
  currentCell: ConfusionCell | null,
  key: string,
): ConfusionCell | null {
  const move = movesByKey[key]
  if (!move) return null
  if (!currentCell) return confusion.at(0, 0)
  const [rowStep, columnStep] = move
  const clamp = (index: number) => Math.min(confusion.classCount - 1, Math.max(0, index))
  return confusion.at(
    clamp(currentCell.actual + rowStep),
    clamp(currentCell.predicted + columnStep),
  )
}
