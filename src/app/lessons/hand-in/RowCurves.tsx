import '../../dashboard/past-runs/figure.css'
import { useState } from 'react'
import { countedByAll, drawFigure, figureOf, figureWidths, MAX_LINES, svgOf } from '../../../export/index.ts'
import { axisNames } from '../../base/texts/index.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { linesOf, type Results } from './results.ts'
import type { Row } from './rows.ts'
import { handInTexts } from './texts.ts'

const { curves: words } = handInTexts

/** The curves of all rows over each other, as the file to hand in has them. */
export function RowCurves({ rows, results }: { rows: readonly Row[]; results: Results }) {
  const [axis, setAxis] = useState<keyof typeof words.axes>('steps')
  const lines = linesOf(rows, results)
  const drawn = lines.slice(0, MAX_LINES)
  const { figure, caption } = figureOf(drawn, axis)
  return (
    <Card
      title={words.title}
      legend={<Choice label={words.axis} options={axisNames(words.axes, countedByAll(drawn))} value={axis} onChange={setAxis} />}
      empty={lines.length === 0 && words.empty}
    >
      {lines.length > 0 && (
        <img
          className="figure-preview"
          src={`data:image/svg+xml,${encodeURIComponent(svgOf(drawFigure(figure, figureWidths.page)))}`}
          alt={caption}
        />
      )}
      {drawn.length < lines.length && <p className="dim small">{words.first(drawn.length, lines.length)}</p>}
    </Card>
  )
}
