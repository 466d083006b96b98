import { Box } from '@mantine/core'
import { type PointerEvent, useMemo, useState } from 'react'
import type { JointPredictions } from '../../../engine/index.ts'
import { formatCount, formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { chartTexts } from '../../record/charts/texts.ts'
import {
  Confusion,
  type ConfusionCell,
  type MatrixProps,
  movedCell,
  shareOf,
} from '../../record/predictions/confusion.ts'
import { ConfusionTable } from './ConfusionTable.tsx'
import { predictionTexts as words } from './texts.ts'

/** With more classes than this, cells are too small for numbers. */
const MAX_NUMBERED = 16
const MISTAKES = 6

interface Props {
  predictions: JointPredictions
  classes: string[]
  name: string
  /** there is no averaged model to compare with */
  alone: boolean
}

/** Which classes the models predict for the test images of each class. */
export function ConfusionCard({ predictions, classes, name, alone }: Props) {
  const [whose, setWhose] = useState<'worker' | 'averaged'>('worker')
  const counts =
    (whose === 'averaged' && !alone && predictions.averagedConfusion) || predictions.confusion
  const confusion = useMemo(() => new Confusion(counts), [counts])
  const [at, setAt] = useState<[number, number] | null>(null)
  const cell =
    at && at[0] < confusion.classes && at[1] < confusion.classes ? confusion.at(...at) : null
  const describe = (cell: ConfusionCell) =>
    words.cell(
      formatCount(cell.count),
      formatCount(cell.total),
      classes[cell.actual],
      classes[cell.predicted],
    )
  const mistakes = confusion.worst(MISTAKES)
  const Matrix = confusion.classes > MAX_NUMBERED ? ConfusionMap : ConfusionTable
  return (
    <Card
      title={words.confusion}
      help={words.confusionHelp}
      legend={
        !alone && (
          <Choice
            label={words.confusionOf}
            value={whose}
            onChange={setWhose}
            options={{ worker: name, averaged: chartTexts.lines.averaged }}
          />
        )
      }
    >
      <div className="confusion">
        <div>
          <Matrix
            confusion={confusion}
            classes={classes}
            cell={cell}
            onCell={({ actual, predicted }) => setAt([actual, predicted])}
          />
          <Box component="p" className="dim small" mih="2.8em" mt={4} aria-live="polite">
            {cell ? `${describe(cell)}: ${formatPercent(shareOf(cell))}` : words.cellHint}
          </Box>
        </div>
        <div>
          <h3>{words.mistakes}</h3>
          {mistakes.length === 0 ? (
            <p className="dim">{words.noMistakes}</p>
          ) : (
            <ol className="rows small">
              {mistakes.map((mistake) => (
                <li key={`${mistake.actual} ${mistake.predicted}`}>
                  {classes[mistake.actual]} <span aria-hidden="true">→</span>
                  <span className="visually-hidden">{words.takenFor}</span>{' '}
                  {classes[mistake.predicted]}{' '}
                  <span className="dim number">
                    {words.of(formatCount(mistake.count), formatCount(mistake.total))}
                  </span>
                </li>
              ))}
            </ol>
          )}
        </div>
      </div>
    </Card>
  )
}

/** Number of different shades of a cell. */
const SHADES = 10

/**
 * A confusion matrix for many classes. It has no numbers, and draws only cells that are not empty.
 * Arrow keys and the pointer move from cell to cell.
 */
function ConfusionMap({ confusion, cell, onCell }: MatrixProps) {
  const { classes: side } = confusion
  const point = ({ currentTarget, clientX, clientY }: PointerEvent<SVGSVGElement>) => {
    const box = currentTarget.getBoundingClientRect()
    const at = (place: number, length: number) =>
      Math.min(side - 1, Math.max(0, Math.floor((place / length) * side)))
    onCell(confusion.at(at(clientY - box.top, box.height), at(clientX - box.left, box.width)))
  }
  return (
    <>
      <p className="dim axes">{words.mapAxes}</p>
      <svg
        className="confusion-map"
        viewBox={`0 0 ${side} ${side}`}
        shapeRendering="crispEdges"
        role="application"
        aria-label={words.matrix}
        aria-roledescription={words.map}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the arrow keys go from cell to cell
        tabIndex={0}
        onPointerMove={point}
        onPointerDown={point}
        onKeyDown={(event) => {
          const next = movedCell(confusion, cell, event.key)
          if (!next) return
          event.preventDefault()
          onCell(next)
        }}
      >
        <path className="diagonal" d={`M0 0L${side} ${side}`} />
        {shadesOf(confusion).map(({ shade, path }) => (
          <path key={shade} d={path} fill="var(--heat)" fillOpacity={shade / SHADES} />
        ))}
        {cell && (
          <rect
            className="cursor"
            x={cell.predicted - 0.5}
            y={cell.actual - 0.5}
            width={2}
            height={2}
          />
        )}
      </svg>
    </>
  )
}

/** All cells of the same shade form one path. */
function shadesOf(confusion: MatrixProps['confusion']): { shade: number; path: string }[] {
  const paths = Array.from({ length: SHADES }, () => '')
  for (let actual = 0; actual < confusion.classes; actual++)
    for (let predicted = 0; predicted < confusion.classes; predicted++) {
      const share = shareOf(confusion.at(actual, predicted))
      if (share > 0)
        paths[Math.ceil(Math.sqrt(share) * SHADES) - 1] += `M${predicted} ${actual}h1v1h-1z`
    }
  return paths.flatMap((path, i) => (path === '' ? [] : [{ shade: i + 1, path }]))
}
