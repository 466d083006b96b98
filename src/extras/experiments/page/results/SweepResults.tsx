import { Group, TextInput } from '@mantine/core'
import { useState } from 'react'
import { matchesSearch } from '../../../../app/api/base.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { readNumberInRange } from '../../../../engine/index.ts'
import {
  commonText,
  type SweepCurve,
  sorted,
  unlikeText,
  usualTarget,
  verdictOn,
} from './curves.ts'
import { SweepPlots } from './SweepPlots.tsx'
import { columnsOf, SweepTable } from './SweepTable.tsx'
import { resultTexts as texts } from './texts.ts'

/**
 * What a comparison has shown: whether its seeds decide it, its plots and its table. The plots
 * follow the table's order and filter.
 */
export function SweepResults({
  name,
  curves,
  hasTools = false,
}: {
  name: string
  curves: readonly SweepCurve[]
  hasTools?: boolean
}) {
  const [showsTools, setShowsTools] = useState(hasTools)
  const [order, setOrder] = useState({ column: 'row', descending: false })
  const [filter, setFilter] = useState('')
  const [typed, setTyped] = useState('')
  const { value: target } = readNumberInRange(typed, { min: 0, max: 100 })
  const usual = usualTarget(curves)
  const columns = columnsOf(curves, target ?? usual)
  // Other results may not have the column by which the table was sorted.
  const { sortBy } = columns.find(({ key }) => key === order.column) ?? columns[0]
  const found = curves.filter(({ method, row }) =>
    matchesSearch(`${method.name} ${Object.values(row.settings).join(' ')}`, filter),
  )
  const shown = sorted(found, sortBy, order.descending)
  const verdict = [verdictOn(found), unlikeText(found)].filter(Boolean).join(' ')
  const opener = (
    <button type="button" className="plain run-buttons" onClick={() => setShowsTools(true)}>
      {texts.tools}
    </button>
  )
  const fields = (
    <Group gap={8} align="start" className="run-buttons">
      <TextInput
        type="search"
        autoFocus={!hasTools}
        w={150}
        aria-label={texts.filter}
        placeholder={texts.filter}
        value={filter}
        onChange={({ currentTarget }) => setFilter(currentTarget.value)}
      />
      <TextInput
        w={130}
        inputMode="decimal"
        aria-label={texts.target}
        placeholder={`${texts.target}: ${usual}`}
        value={typed}
        error={typed !== '' && target === null && texts.wrongTarget(typed)}
        onChange={({ currentTarget }) => setTyped(currentTarget.value)}
      />
    </Group>
  )
  return (
    <>
      <p className="common-settings">{commonText(curves)}</p>
      <p className="note" aria-live="polite">
        {verdict}
      </p>
      <SweepPlots name={name} curves={shown} isRegression={curves.some(({ row }) => row.r2)} />
      <Card
        title={texts.table}
        help={texts.tableHelp}
        legend={showsTools ? fields : opener}
        empty={shown.length === 0 && texts.noRows}
      >
        <SweepTable
          columns={columns}
          curves={shown}
          order={order}
          onOrder={showsTools ? setOrder : null}
        />
      </Card>
    </>
  )
}
