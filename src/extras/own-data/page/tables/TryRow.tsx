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
  parseFormRow,
  predictTableRows,
  type RowPrediction,
  type TableModel,
} from '../../tables/findings.ts'
import { createNameLookup, type Table } from '../../tables/table.ts'
import { teachTexts } from '../images/texts.ts'
import { savePage } from '../save-page.ts'
import { Shares } from './Findings.tsx'
import { useLearned } from './learning.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.trial

/** The fields of more columns are behind a button. */
const FIRST_SHOWN = 8
const MAX_CLASSES_SHOWN = 5

/** A form for one row, with the model's answer, and buttons that save the model. */
export function TryRow({ trained }: { trained: TableModel }) {
  const { layout } = trained
  const findings = useLearned((state) => state.findings)
  const [cells, setCells] = useState<ReadonlyMap<string, string>>(new Map())
  const [showsAll, showAll] = useState(false)
  const { row, problems } = useMemo(() => parseFormRow(layout, cells), [layout, cells])
  const answer = useAnswer(trained, row)
  // Those that matter most come first, if not all are shown.
  const find = createNameLookup(layout.columns)
  const isLong = layout.columns.length > FIRST_SHOWN
  const columns =
    isLong && findings && findings !== 'under way'
      ? findings.columns.flatMap(({ name }) => find(name) ?? [])
      : layout.columns
  const name = buildRunFileName(layout.label.name, Date.now())
  return (
    <Card title={words.title} help={words.help} gap={10}>
      <section className="table-answer" aria-label={words.answer(layout.label.name)}>
        <h3>{words.answer(layout.label.name)}</h3>
        <Answer answer={problems.size > 0 ? null : answer} trained={trained} />
      </section>
      <div className="table-fields">
        {columns.slice(0, showsAll ? undefined : FIRST_SHOWN).map((column) => (
          <Field
            key={column.name}
            column={column}
            value={cells.get(column.name) ?? ''}
            error={problems.get(column.name)}
            onChange={(typed) => setCells(new Map(cells).set(column.name, typed))}
          />
        ))}
      </div>
      {isLong && !showsAll && (
        <button type="button" className="plain more" onClick={() => showAll(true)}>
          {tableTexts.columns.showAll(columns.length)}
        </button>
      )}
      <Group component="section" gap={8} aria-label={teachTexts.take}>
        <h3>{teachTexts.take}</h3>
        <Tooltip label={words.pageHint}>
          <Button
            variant="light"
            leftSection={<DownloadIcon />}
            onClick={() => void savePage(name, trained)}
          >
            {teachTexts.page}
          </Button>
        </Tooltip>
        <Button
          variant="default"
          leftSection={<DownloadIcon />}
          onClick={() => downloadFile(`${name}.safetensors`, new Blob([writeSafetensors(trained)]))}
        >
          safetensors
        </Button>
      </Group>
    </Card>
  )
}

function useAnswer(trained: TableModel, row: Table): RowPrediction | null {
  const [answer, setAnswer] = useState<RowPrediction | null>(null)
  useEffect(() => {
    let isCurrent = true
    predictTableRows(trained, row).then(
      ([first]) => isCurrent && setAnswer(first),
      (error: unknown) => addToLog('error', teachTexts.noAnswer(getErrorMessage(error))),
    )
    return () => {
      isCurrent = false
    }
  }, [trained, row])
  return answer
}

function Answer({
  answer,
  trained: { classNames, layout },
}: {
  answer: RowPrediction | null
  trained: TableModel
}) {
  const shares =
    answer && 'probabilities' in answer
      ? classNames.map((name, label) => ({ name, share: answer.probabilities[label] }))
      : []
  const likeliest = shares.toSorted((a, b) => b.share - a.share).slice(0, MAX_CLASSES_SHOWN)
  return (
    <>
      <p role="status" dir="auto">
        {answer && 'number' in answer
          ? formatPrediction(answer.number, layout)
          : (likeliest[0]?.name ?? '–')}
      </p>
      <Shares shares={shares.filter((one) => likeliest.includes(one))} />
    </>
  )
}

interface FieldProps {
  column: ColumnLayout
  value: string
  error: string | undefined
  onChange(typed: string): void
}

function Field({ column, onChange, ...shown }: FieldProps) {
  const common = {
    ...shown,
    label: <bdi>{column.name}</bdi>,
    onChange: ({ currentTarget }: { currentTarget: { value: string } }) =>
      onChange(currentTarget.value),
  }
  if (column.kind === 'category')
    return (
      <NativeSelect
        {...common}
        data={[{ value: '', label: words.unknown }, ...column.categories]}
      />
    )
  // The keys for decimals on an iPhone have no minus sign.
  const inputMode = column.mean > 2 * column.deviation ? 'decimal' : 'text'
  return column.kind === 'date' ? (
    <TextInput {...common} type="date" />
  ) : (
    <TextInput
      {...common}
      type="text"
      inputMode={inputMode}
      placeholder={words.usual(column.mean)}
    />
  )
}
