/*
 * The card with the confusion matrix of a worker's local model or of the averaged model, and its
 * most frequent mistakes. Few classes are shown as a table, and many as a heat map.
 */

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
  type ConfusionViewProps,
  computeCellShare,
  findAdjacentCell,
} from '../../record/predictions/confusion.ts'
import { ConfusionTable } from './ConfusionTable.tsx'
import { predictionTexts as texts } from './texts.ts'

/** With more classes than this, cells are too small for numbers. */
const MAX_TABLE_CLASSES = 16
const MAX_LISTED_MISTAKES = 6

interface Props {
  predictions: JointPredictions
  classes: string[]
  /** the worker's name */
  name: string
  /** there is no averaged model to compare with */
  isOnlyModel: boolean
}

export function ConfusionCard({ predictions, classes, name, isOnlyModel }: Props) {
  const [shownModel, setShownModel] = useState<'worker' | 'averaged'>('worker')
  const showsAveraged = shownModel === 'averaged' && !isOnlyModel
  const confusionCounts = (showsAveraged && predictions.averagedConfusion) || predictions.confusion
  const confusion = useMemo(() => new Confusion(confusionCounts), [confusionCounts])
  const [selection, setSelection] = useState<[actual: number, predicted: number] | null>(null)
  const isSelectionValid = selection?.every((label) => label < confusion.classCount)
  const cell = selection && isSelectionValid ? confusion.at(...selection) : null
  const describeCell = (cell: ConfusionCell) =>
    texts.cell(
      formatCount(cell.count),
      formatCount(cell.total),
      classes[cell.actual],
      classes[cell.predicted],
    )
  const mistakes = confusion.listTopMistakes(MAX_LISTED_MISTAKES)
  const Matrix = confusion.classCount > MAX_TABLE_CLASSES ? ConfusionMap : ConfusionTable
  return (
    <Card
      title={texts.confusion}
      help={texts.confusionHelp}
      legend={
        !isOnlyModel && (
          <Choice
            label={texts.modelChoice}
            value={shownModel}
            onChange={setShownModel}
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
            onCell={({ actual, predicted }) => setSelection([actual, predicted])}
          />
          <Box component="p" className="dim small" mih="2.8em" mt={4} aria-live="polite">
            {cell
              ? `${describeCell(cell)}: ${formatPercent(computeCellShare(cell))}`
              : texts.cellHint}
          </Box>
        </div>
        <div>
          <h3>{texts.mistakes}</h3>
          {mistakes.length === 0 ? (
            <p className="dim">{texts.noMistakes}</p>
          ) : (
            <ol className="rows small">
              {mistakes.map((mistake) => (
                <li key={`${mistake.actual} ${mistake.predicted}`}>
                  {classes[mistake.actual]} <span aria-hidden="true">→</span>
                  <span className="visually-hidden">{texts.mistakenFor}</span>{' '}
                  {classes[mistake.predicted]}{' '}
                  <span className="dim number">
                    {texts.countOfTotal(formatCount(mistake.count), formatCount(mistake.total))}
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
const SHADE_COUNT = 10

/**
 * A confusion matrix for many classes. It has no numbers, and draws only cells that are not empty.
 * Arrow keys and the pointer move from cell to cell.
 */
function ConfusionMap({ confusion, cell, onCell }: ConfusionViewProps) {
  const { classCount } = confusion
  const selectCellAtPointer = ({
    currentTarget,
    clientX,
    clientY,
  }: PointerEvent<SVGSVGElement>) => {
    const bounds = currentTarget.getBoundingClientRect()
    const toClassIndex = (offsetPx: number, sizePx: number) =>
      Math.min(classCount - 1, Math.max(0, Math.floor((offsetPx / sizePx) * classCount)))
    const actual = toClassIndex(clientY - bounds.top, bounds.height)
    const predicted = toClassIndex(clientX - bounds.left, bounds.width)
    onCell(confusion.at(actual, predicted))
  }
  return (
    <>
      <p className="dim axes">{texts.mapAxes}</p>
      <svg
        className="confusion-map"
        viewBox={`0 0 ${classCount} ${classCount}`}
        shapeRendering="crispEdges"
        role="application"
        aria-label={texts.matrix}
        aria-roledescription={texts.map}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the arrow keys go from cell to cell
        tabIndex={0}
        onPointerMove={selectCellAtPointer}
        onPointerDown={selectCellAtPointer}
        onKeyDown={(event) => {
          const nextCell = findAdjacentCell(confusion, cell, event.key)
          if (!nextCell) return
          event.preventDefault()
          onCell(nextCell)
        }}
      >
        <path className="diagonal" d={`M0 0L${classCount} ${classCount}`} />
        {buildShadePaths(confusion).map(({ shade, path }) => (
          <path key={shade} d={path} fill="var(--heat)" fillOpacity={shade / SHADE_COUNT} />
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

/** Builds one SVG path for all cells of each shade. The square root makes rare mistakes visible. */
function buildShadePaths(
  confusion: ConfusionViewProps['confusion'],
): { shade: number; path: string }[] {
  const paths = Array.from({ length: SHADE_COUNT }, () => '')
  for (let actual = 0; actual < confusion.classCount; actual++)
    for (let predicted = 0; predicted < confusion.classCount; predicted++) {
      const share = computeCellShare(confusion.at(actual, predicted))
      if (share > 0)
        paths[Math.ceil(Math.sqrt(share) * SHADE_COUNT) - 1] += `M${predicted} ${actual}h1v1h-1z`
    }
  return paths.flatMap((path, i) => (path === '' ? [] : [{ shade: i + 1, path }]))
}
