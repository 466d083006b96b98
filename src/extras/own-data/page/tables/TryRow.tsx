/*
 * The card of the screen "Learn from a table" on which users type a new row and see the model's
 * prediction.
 */

import { Button, Group, NativeSelect, TextInput, Tooltip } from '@mantine/core'
import { DownloadIcon } from 'lucide-react'
import { useEffect, useMemo, useState } from 'react'
import { buildRunFileName, downloadFile } from '../../../../app/api/base.ts'
import { addToLog } from '../../../../app/api/lab.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { writeSafetensors } from '../../../../cluster/index.ts'
import { type ColumnLayout, getErrorMessage } from '../../../../engine/index.ts'
import {
  formatPrediction,
  predictTableRows,
  type RowPrediction,
  type TableModel,
} from '../../tables/findings.ts'
import { parseFormRow } from '../../tables/form-row.ts'
import { createNameLookup, type Table } from '../../tables/table.ts'
import { teachTexts } from '../images/texts.ts'
import { saveModelPage } from '../save-page.ts'
import { ShareBars } from './Findings.tsx'
import { useTableResults } from './learning.ts'
import { tableTexts } from './texts.ts'

const tryRowTexts = tableTexts.tryRow

/** The fields of further columns are shown only after a click. */
const INITIALLY_SHOWN_COLUMNS = 8
const MAX_CLASSES_SHOWN = 5

/** A form for one row, with the model's prediction, and buttons that save the model. */
export function TryRow({ trained: trainedModel }: { trained: TableModel }) {
  const { layout } = trainedModel
  const { findings, origin } = useTableResults()
  const [cells, setCells] = useState<ReadonlyMap<string, string>>(new Map())
  const [showsAllColumns, setShowsAllColumns] = useState(false)
  const { row, problems } = useMemo(() => parseFormRow(layout, cells), [layout, cells])
  const prediction = usePrediction(trainedModel, row)
  // If not all columns are shown, the most important ones come first. `findings`, the analysis of
  // the trained model, lists them in that order.
  const findColumn = createNameLookup(layout.columns)
  const hasManyColumns = layout.columns.length > INITIALLY_SHOWN_COLUMNS
  const columns =
    hasManyColumns && findings && findings !== 'under way'
      ? findings.columns.flatMap(({ name }) => findColumn(name) ?? [])
      : layout.columns
  const fileName = buildRunFileName(layout.label.name, Date.now())
  return (
    <Card title={tryRowTexts.title} unit={origin} help={tryRowTexts.help} gap={10}>
      <section className="table-answer" aria-label={tryRowTexts.answer(layout.label.name)}>
        <h3>{tryRowTexts.answer(layout.label.name)}</h3>
        <Prediction prediction={problems.size > 0 ? null : prediction} trained={trainedModel} />
      </section>
      <div className="table-fields">
        {columns.slice(0, showsAllColumns ? undefined : INITIALLY_SHOWN_COLUMNS).map((column) => (
          <Field
            key={column.name}
            column={column}
            value={cells.get(column.name) ?? ''}
            error={problems.get(column.name)}
            onChange={(text) => setCells(new Map(cells).set(column.name, text))}
          />
        ))}
      </div>
      {hasManyColumns && !showsAllColumns && (
        <button type="button" className="plain more" onClick={() => setShowsAllColumns(true)}>
          {tableTexts.columns.showAll(columns.length)}
        </button>
      )}
      <Group component="section" gap={8} aria-label={teachTexts.exportHeading}>
        <h3>{teachTexts.exportHeading}</h3>
        <Tooltip label={tryRowTexts.pageHint}>
          <Button
            variant="light"
            leftSection={<DownloadIcon />}
            onClick={() => void saveModelPage(fileName, trainedModel)}
          >
            {teachTexts.page}
          </Button>
        </Tooltip>
        <Button
          variant="default"
          leftSection={<DownloadIcon />}
          onClick={() =>
            downloadFile(`${fileName}.safetensors`, new Blob([writeSafetensors(trainedModel)]))
          }
        >
          safetensors
        </Button>
      </Group>
    </Card>
  )
}

function usePrediction(trainedModel: TableModel, row: Table): RowPrediction | null {
  const [prediction, setPrediction] = useState<RowPrediction | null>(null)
  useEffect(() => {
    let isCurrent = true
    predictTableRows(trainedModel, row).then(
      ([first]) => isCurrent && setPrediction(first),
      (error: unknown) => addToLog('error', teachTexts.noAnswer(getErrorMessage(error))),
    )
    return () => {
      isCurrent = false
    }
  }, [trainedModel, row])
  return prediction
}

function Prediction({
  prediction,
  trained: { classNames, layout },
}: {
  prediction: RowPrediction | null
  trained: TableModel
}) {
  const classProbabilities =
    prediction && 'probabilities' in prediction
      ? classNames.map((name, label) => ({ name, share: prediction.probabilities[label] }))
      : []
  const topClasses = classProbabilities
    .toSorted((a, b) => b.share - a.share)
    .slice(0, MAX_CLASSES_SHOWN)
  return (
    <>
      <p role="status" dir="auto">
        {prediction && 'number' in prediction
          ? formatPrediction(prediction.number, layout)
          : (topClasses[0]?.name ?? '–')}
      </p>
      <ShareBars shares={classProbabilities.filter((entry) => topClasses.includes(entry))} />
    </>
  )
}

interface FieldProps {
  column: ColumnLayout
  value: string
  error: string | undefined
  onChange(text: string): void
}

function Field({ column, onChange, ...inputProps }: FieldProps) {
  const commonProps = {
    ...inputProps,
    label: <bdi>{column.name}</bdi>,
    onChange: ({ currentTarget }: { currentTarget: { value: string } }) =>
      onChange(currentTarget.value),
  }
  if (column.kind === 'category')
    return (
      <NativeSelect
        {...commonProps}
        data={[{ value: '', label: tryRowTexts.unknown }, ...column.categories]}
      />
    )
  // The decimal keypad of an iPhone has no minus sign, so it is used only if negative values are
  // unlikely.
  const inputMode = column.mean > 2 * column.deviation ? 'decimal' : 'text'
  return column.kind === 'date' ? (
    <TextInput {...commonProps} type="date" />
  ) : (
    <TextInput
      {...commonProps}
      type="text"
      inputMode={inputMode}
      placeholder={tryRowTexts.meanPlaceholder(column.mean)}
    />
  )
}
