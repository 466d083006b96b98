/*
 * Draws the comparisons that decide a paper's claim as a forest plot. "Points" are percentage
 * points of accuracy.
 */

import { chooseAxisTicks, toAxisFraction } from '../../../../library/index.ts'
import { createLine, createRectangle, createText, type Drawing } from '../../figures/drawing.ts'
import { figureWidths, getFigureLineStyle } from '../../figures/figure.ts'
import { computePublishedDifference } from '../paper/text.ts'
import type { ComparisonResult } from '../paper/verdict.ts'

const WIDTH = figureWidths.page
const FONT_SIZE = 8
const SIDE_MARGIN = 12

/**
 * Differences of accuracy with their confidence intervals, the expected ranges (shaded) and the
 * published values (diamonds).
 */
export function drawDifferences(comparisonResults: readonly ComparisonResult[]): Drawing {
  const ROW_HEIGHT = 30
  const plottedValues = comparisonResults.flatMap(
    ({ difference, comparison: { minPoints, maxPoints, published } }) => [
      ...(difference ? [difference.mean, ...(difference.interval ?? [])] : []),
      minPoints ?? 0,
      maxPoints ?? 0,
      ...(published ? [computePublishedDifference(published)] : []),
    ],
  )
  const [min, max] = [Math.min(...plottedValues), Math.max(...plottedValues)]
  // The axis gets a margin, so that an unbounded range visibly extends beyond all values.
  const margin = (max - min) / 20 || 1
  const { domain, ticks } = chooseAxisTicks(
    { min: min - margin, max: max + margin },
    { log: false, count: 10 },
  )
  const toX = (points: number) =>
    SIDE_MARGIN + toAxisFraction(domain, false, points) * (WIDTH - 2 * SIDE_MARGIN)
  const bottom = comparisonResults.length * ROW_HEIGHT + 6
  const axisShapes = ticks.flatMap((tick) => [
    createLine(tick === 0 ? '#777777' : '#e4e4e4', 0.7, [toX(tick), 6], [toX(tick), bottom]),
    createText(String(tick), [toX(tick), bottom + 11], FONT_SIZE),
  ])
  // A full circle, and a hollow diamond.
  const [measuredStyle, publishedStyle] = [getFigureLineStyle(0), getFigureLineStyle(7)]
  const rowShapes = comparisonResults.flatMap(
    (
      {
        comparison: { statement, minPoints = domain[0], maxPoints = domain[1], published },
        difference,
      },
      i,
    ) => {
      const y = i * ROW_HEIGHT + 25
      const expectedRange = createRectangle(
        '#cfe8d5',
        [toX(minPoints), y - 5],
        [toX(maxPoints), y + 5],
      )
      const shadedRange = { ...expectedRange, opacity: 0.7 }
      const shapes: Drawing['shapes'][number][] = [
        shadedRange,
        createText(statement, [SIDE_MARGIN, y - 10], FONT_SIZE, 'start'),
      ]
      if (published)
        shapes.push(publishedStyle.markAt([toX(computePublishedDifference(published)), y]))
      if (difference?.interval) {
        const [low, high] = difference.interval
        shapes.push(createLine(measuredStyle.color, 1.4, [toX(low), y], [toX(high), y]))
      }
      if (difference) shapes.push(measuredStyle.markAt([toX(difference.mean), y]))
      return shapes
    },
  )
  return {
    title: 'Differences of accuracy, in percentage points',
    width: WIDTH,
    height: bottom + 20,
    shapes: [...axisShapes, ...rowShapes],
  }
}
