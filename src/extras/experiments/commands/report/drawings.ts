/* What a report draws besides curves: the comparisons that decide a claim. */

import { chooseAxisTicks, toAxisFraction } from '../../../../library/index.ts'
import { boxOf, type Drawing, lineOf, textAt } from '../../figures/drawing.ts'
import { figureWidths, lookOf } from '../../figures/figure.ts'
import { publishedPoints } from '../paper/text.ts'
import type { Compared } from '../paper/verdict.ts'

const WIDTH = figureWidths.page
const LETTERS = 8
const EDGE = 12

/**
 * Differences of accuracy with their confidence intervals, the expected ranges (shaded) and the
 * published values (diamonds).
 */
export function drawDifferences(compared: readonly Compared[]): Drawing {
  const ROW = 30
  const ends = compared.flatMap(({ difference, comparison: { from, to, published } }) => [
    ...(difference ? [difference.mean, ...(difference.interval ?? [])] : []),
    from ?? 0,
    to ?? 0,
    ...(published ? [publishedPoints(published)] : []),
  ])
  const [min, max] = [Math.min(...ends), Math.max(...ends)]
  // A range without an end must be seen to go on beyond all values.
  const margin = (max - min) / 20 || 1
  const { domain, ticks } = chooseAxisTicks(
    { min: min - margin, max: max + margin },
    { log: false, count: 10 },
  )
  const x = (points: number) => EDGE + toAxisFraction(domain, false, points) * (WIDTH - 2 * EDGE)
  const bottom = compared.length * ROW + 6
  const axis = ticks.flatMap((tick) => [
    lineOf(tick === 0 ? '#777777' : '#e4e4e4', 0.7, [x(tick), 6], [x(tick), bottom]),
    textAt(String(tick), [x(tick), bottom + 11], LETTERS),
  ])
  // A full circle, and a hollow diamond.
  const [ours, theirs] = [lookOf(0), lookOf(7)]
  const rows = compared.flatMap(
    ({ comparison: { says, from = domain[0], to = domain[1], published }, difference }, i) => {
      const y = i * ROW + 25
      return [
        { ...boxOf('#cfe8d5', [x(from), y - 5], [x(to), y + 5]), opacity: 0.7 },
        textAt(says, [EDGE, y - 10], LETTERS, 'start'),
        ...(published ? [theirs.markAt([x(publishedPoints(published)), y])] : []),
        ...(difference?.interval
          ? [
              lineOf(
                ours.color,
                1.4,
                [x(difference.interval[0]), y],
                [x(difference.interval[1]), y],
              ),
            ]
          : []),
        ...(difference ? [ours.markAt([x(difference.mean), y])] : []),
      ]
    },
  )
  return {
    title: 'Differences of accuracy, in percentage points',
    width: WIDTH,
    height: bottom + 20,
    shapes: [...axis, ...rows],
  }
}
