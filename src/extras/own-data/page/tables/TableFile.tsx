import { Button, FileButton, Group, NativeSelect, Progress, Stack, TextInput } from '@mantine/core'
import { FileUpIcon } from 'lucide-react'
import { useMemo, useState } from 'react'
import { downloadFile, isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { type ExampleTable, exampleTables } from '../../tables/examples.ts'
import { columnTypes } from '../../tables/table.ts'
import { useDataActions } from '../actions.ts'
import { isKept } from './learning.ts'
import {
  type ChosenFiles,
  divideTable,
  IN_TURNS,
  openExample,
  openTables,
  ownerColumns,
  readSource,
  removeTable,
  useOwnTable,
} from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.file

/** The file that this tab brings: choosing it, what was read, and whose its rows are. */
export function TableFile() {
  const { source, read, progress, problem } = useOwnTable()
  const disabled = useLab(({ run }) => isActive(run))
  const example = exampleTables.find(({ name }) => name === source?.example)
  return (
    <Card title={words.title} gap={10} className="table-file">
      {source && (
        <Stack component="ul" gap={6}>
          {read.map(({ name, rows, columns, notes }) => (
            <li key={name}>
              <strong dir="auto">{example?.title ?? name}</strong>{' '}
              <span className="dim">{words.size(rows, columns.length)}</span>
              {notes.length > 0 && <p className="dim small">{notes.join(' ')}</p>}
            </li>
          ))}
          {example && <Credit example={example} file={source.files[0]} />}
          {!isKept(source) && <li className="dim small">{words.notKept}</li>}
        </Stack>
      )}
      <Group gap="6px 10px">
        <FileButton
          multiple
          onChange={(files) => void openTables(files)}
          inputProps={{
            'aria-label': words.choose,
            onClick: ({ currentTarget }) => {
              currentTarget.value = ''
            },
          }}
        >
          {(props) => (
            <Button
              {...props}
              size={source ? 'xs' : 'lg'}
              variant={source ? 'default' : 'filled'}
              leftSection={<FileUpIcon />}
              disabled={disabled}
            >
              {source ? words.chooseOther : words.choose}
            </Button>
          )}
        </FileButton>
        {source ? (
          <Button variant="subtle" color="gray" disabled={disabled} onClick={removeTable}>
            {words.remove}
          </Button>
        ) : (
          <span className="dim with-mouse">{words.drop}</span>
        )}
      </Group>
      {progress !== null && <Progress value={100 * progress} aria-label={words.reading} />}
      {problem && (
        <p className="problem" role="alert">
          {problem}
        </p>
      )}
      {source ? (
        <fieldset disabled={disabled}>
          <Owners source={source} />
          <ReadAgain key={source.files[0].name} source={source} />
        </fieldset>
      ) : (
        <Examples disabled={disabled} />
      )}
    </Card>
  )
}

function Examples({ disabled }: { disabled: boolean }) {
  const { chooseColumns } = useDataActions()
  const open = async (example: ExampleTable) => {
    const isFirst = useNextTables.getState().tabs.length === 0
    await openExample(example)
    if (isFirst && !isLockedByOtherTab(useLab.getState().room))
      chooseColumns({ label: example.label })
  }
  return (
    <>
      <p className="dim small">{words.limits}</p>
      <h3>{words.examples}</h3>
      <Stack component="ul" gap={8}>
        {exampleTables.map((example) => (
          <li key={example.name}>
            <Button variant="light" disabled={disabled} onClick={() => void open(example)}>
              {example.title}
            </Button>
            <p className="dim">{example.description}</p>
          </li>
        ))}
      </Stack>
    </>
  )
}

function Credit({ example: { credit, license }, file }: { example: ExampleTable; file: File }) {
  return (
    <li className="dim small">
      {credit}.{' '}
      {license.url && (
        <a href={license.url} target="_blank" rel="noreferrer">
          {license.name}
        </a>
      )}{' '}
      <button type="button" className="plain" onClick={() => downloadFile(file.name, file)}>
        {words.save}
      </button>
    </li>
  )
}

/** Divides the rows among owners, which this tab simulates, or of which it is one. */
function Owners({ source: { owners, only } }: { source: ChosenFiles }) {
  const { read, parts } = useOwnTable()
  const columns = useMemo(() => (read.length === 1 ? ownerColumns(read[0]) : null), [read])
  return (
    <Group gap={8} grow align="start">
      {columns && (
        <NativeSelect
          label={words.owners}
          value={owners}
          onChange={({ currentTarget }) => divideTable({ owners: currentTarget.value })}
          data={[
            { value: '', label: words.undivided },
            { value: IN_TURNS, label: words.thirds },
            ...columns.map(({ name }) => ({ value: name, label: words.byColumn(name) })),
          ]}
        />
      )}
      {parts.length > 1 && (
        <NativeSelect
          label={words.only}
          value={only}
          onChange={({ currentTarget }) => divideTable({ only: currentTarget.value })}
          data={[{ value: '', label: words.all }, ...new Set(parts.map(({ name }) => name))]}
        />
      )}
    </Group>
  )
}

function ReadAgain({ source }: { source: ChosenFiles }) {
  const [typed, setTyped] =
    useState<Pick<ChosenFiles, 'missing' | 'notMissing' | 'sheet' | 'types'>>(source)
  const { missing, notMissing = '', sheet, types = [] } = typed
  const names = useOwnTable(({ read }) => read)[0].columns.map(({ name }) => name)
  const [chosen, choose] = useState('')
  const name = names.includes(chosen) ? chosen : names[0]
  const setType = (value: string) => {
    const own = columnTypes.flatMap((type) => (type === value ? [{ name, type }] : []))
    setTyped({ ...typed, types: [...types.filter((other) => other.name !== name), ...own] })
  }
  return (
    <details>
      <summary>{words.more}</summary>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          void readSource({ ...source, missing, notMissing, sheet, types })
        }}
      >
        <Stack gap={8} mt={6} align="start">
          <TextInput
            label={words.missing}
            description={words.missingHelp}
            value={missing}
            onChange={({ currentTarget }) => setTyped({ ...typed, missing: currentTarget.value })}
          />
          <TextInput
            w="100%"
            label={words.notMissing}
            description={words.notMissingHelp}
            value={notMissing}
            onChange={({ currentTarget }) =>
              setTyped({ ...typed, notMissing: currentTarget.value })
            }
          />
          <Group gap={8} grow w="100%">
            <NativeSelect
              label={words.typeOf}
              value={name}
              data={names}
              onChange={({ currentTarget }) => choose(currentTarget.value)}
            />
            <NativeSelect
              label={words.holds}
              value={types.find((one) => one.name === name)?.type ?? ''}
              data={Object.entries(words.types).map(([value, label]) => ({ value, label }))}
              onChange={({ currentTarget }) => setType(currentTarget.value)}
            />
          </Group>
          {/\.xls[xm]$/i.test(source.files[0].name) && (
            <TextInput
              label={words.sheet}
              value={sheet}
              onChange={({ currentTarget }) => setTyped({ ...typed, sheet: currentTarget.value })}
            />
          )}
          <Button type="submit" variant="default">
            {words.readAgain}
          </Button>
        </Stack>
      </form>
    </details>
  )
}
