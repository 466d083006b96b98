import { Group, TextInput } from '@mantine/core'
import { useState } from 'react'
import { matchesSearch } from '../../../../app/api/base.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { readNumberInRange } from '../../../../engine/index.ts'
import { intervalColumn, listColumns } from '../../table/columns.ts'
import {
  chooseDefaultTarget,
  describeSharedConfig,
  describeWinner,
  type SweepCurve,
  sortItems,
  warnOfUnequalConditions,
} from './curves.ts'
import { SaveTableMenu } from './SaveTableMenu.tsx'
import { SweepPlots } from './SweepPlots.tsx'
import { SweepTable } from './SweepTable.tsx'
import { resultTexts as texts } from './texts.ts'

/**
 * Shows the results of a comparison: whether the best row is significantly ahead over the seeds,
 * the plots and the table. The plots follow the table's order and filter.
 */
export function SweepResults({
  name,
  curves,
  hasTools = false,
}: {
  name: string
  curves: readonly SweepCurve[]
  /** whether the fields to filter and sort are shown from the start */
  hasTools?: boolean
}) {
  const [showsFilterFields, setShowsFilterFields] = useState(hasTools)
  const [sortOrder, setSortOrder] = useState({ column: 'row', descending: false })
  const [filter, setFilter] = useState('')
  const [targetText, setTargetText] = useState('')
  const { value: targetAccuracy } = readNumberInRange(targetText, { min: 0, max: 100 })
  const defaultTarget = chooseDefaultTarget(curves)
  const hasResults = curves.some(({ row }) => row.finished > 0)
  const columns = listColumns(
    curves.map(({ method }) => method),
    hasResults ? (targetAccuracy ?? defaultTarget) / 100 : null,
  )
  if (curves.some(({ row }) => row.finished > 1)) columns.push(intervalColumn)
  const sortColumn = columns.find(({ key }) => key === sortOrder.column)
  const sortBy = ({ method, rank }: SweepCurve) => (sortColumn ? sortColumn.getValue(method) : rank)
  const matchingCurves = curves.filter(({ method, row }) =>
    matchesSearch(`${method.name} ${Object.values(row.settings).join(' ')}`, filter),
  )
  const sortedCurves = sortItems(matchingCurves, sortBy, sortOrder.descending)
  const verdict = [describeWinner(matchingCurves), warnOfUnequalConditions(matchingCurves)]
    .filter(Boolean)
    .join(' ')
  const showFiltersButton = (
    <button type="button" className="plain run-buttons" onClick={() => setShowsFilterFields(true)}>
      {texts.tools}
    </button>
  )
  const filterFields = (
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
        placeholder={`${texts.target}: ${defaultTarget}`}
        value={targetText}
        error={targetText !== '' && targetAccuracy === null && texts.wrongTarget(targetText)}
        onChange={({ currentTarget }) => setTargetText(currentTarget.value)}
      />
    </Group>
  )
  return (
    <>
      <p className="common-settings">{describeSharedConfig(curves)}</p>
      <p className="note" aria-live="polite">
        {verdict}
      </p>
      <SweepPlots
        name={name}
        curves={sortedCurves}
        isRegression={curves.some(({ row }) => row.r2)}
      />
      <Card
        title={texts.table}
        help={texts.tableHelp}
        legend={
          <Group gap={8} align="start">
            {showsFilterFields ? filterFields : showFiltersButton}
            {hasResults && (
              <SaveTableMenu
                name={name}
                methods={sortedCurves.map(({ method }) => method)}
                chosenTarget={targetAccuracy === null ? null : targetAccuracy / 100}
              />
            )}
          </Group>
        }
        empty={sortedCurves.length === 0 && texts.noRows}
      >
        <SweepTable
          columns={columns}
          curves={sortedCurves}
          order={sortOrder}
          onOrder={showsFilterFields ? setSortOrder : null}
        />
      </Card>
    </>
  )
}
