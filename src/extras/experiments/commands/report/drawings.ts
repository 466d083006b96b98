/*
 * Draws the comparisons that decide a paper's claim as a forest plot. "Points" are percentage
 * points of accuracy.
 */

import { chooseForestScale, type ForestRow } from '../../../../library/index.ts'
import {
  createLine,
  createRectangle,
  createText,
  type Drawing,
  type Shape,
} from '../../figures/drawing.ts'
import { figureWidths, getFigureLineStyle } from '../../figures/figure.ts'
import { computePublishedDifference } from '../paper/text.ts'
import type { ComparisonResult } from '../paper/verdict.ts'

const WIDTH = figureWidths.page
const FONT_SIZE = 8
const SIDE_MARGIN = 12

const ROW_HEIGHT = 30

export const toForestRow = ({ comparison, difference }: ComparisonResult): ForestRow => ({
  title: comparison.statement,
  mean: difference?.mean,
  interval: difference?.interval,
  published: comparison.published && computePublishedDifference(comparison.published),
  expected: { min: comparison.minPoints, max: comparison.maxPoints },
})

/**
 * Differences of accuracy with their confidence intervals, the expected ranges (shaded) and the
 * published values (diamonds).
 */
export function drawDifferences(rows: readonly ForestRow[]): Drawing {
  const { domain, ticks, toFraction } = chooseForestScale(rows, 10)
  const toX = (points: number) => SIDE_MARGIN + toFraction(points) * (WIDTH - 2 * SIDE_MARGIN)
  const bottom = rows.length * ROW_HEIGHT + 6
  const axisShapes = ticks.flatMap((tick) => [
    createLine(tick === 0 ? '#777777' : '#e4e4e4', 0.7, [toX(tick), 6], [toX(tick), bottom]),
    createText(String(tick), [toX(tick), bottom + 11], FONT_SIZE),
  ])
  // A full circle, and a hollow diamond.
  const [measuredStyle, publishedStyle] = [getFigureLineStyle(0), getFigureLineStyle(7)]
  const rowShapes = rows.flatMap(({ title, mean, interval, published, expected }, i) => {
    const y = i * ROW_HEIGHT + 25
    const shapes: Shape[] = [createText(title, [SIDE_MARGIN, y - 10], FONT_SIZE, 'start')]
    if (expected) {
      const { min = domain[0], max = domain[1] } = expected
      const range = createRectangle('#cfe8d5', [toX(min), y - 5], [toX(max), y + 5])
      shapes.push({ ...range, opacity: 0.7 })
    }
    if (published !== undefined) shapes.push(publishedStyle.markAt([toX(published), y]))
    if (interval)
      shapes.push(
        createLine(measuredStyle.color, 1.4, [toX(interval[0]), y], [toX(interval[1]), y]),
      )
    if (mean !== undefined) shapes.push(measuredStyle.markAt([toX(mean), y]))
    return shapes
  })
  return {
    title: 'Differences of accuracy, in percentage points',
    width: WIDTH,
    height: bottom + 20,
    shapes: [...axisShapes, ...rowShapes],
  }
}
