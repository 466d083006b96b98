/*
 * The card of the screen "Learn from a table" on which the user chooses a file or an example, sees
 * what was read, corrects how it is read, and divides its rows among simulated owners.
 */

import { Button, FileButton, Group, NativeSelect, Progress, Stack, TextInput } from '@mantine/core'
import { FileUpIcon } from 'lucide-react'
import { useMemo, useState } from 'react'
import { downloadFile, isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { type ExampleTable, exampleTables } from '../../tables/examples.ts'
import { columnTypes } from '../../tables/table.ts'
import { useDataActions } from '../actions.ts'
import { StoredData } from '../stored/StoredData.tsx'
import { isSmallEnoughToStore } from './learning.ts'
import {
  type ChosenFiles,
  divideTable,
  listOwnerColumns,
  openExampleTable,
  openTables,
  ROUND_ROBIN,
  readChosenFiles,
  removeTable,
  useOwnTable,
} from './own-table.ts'
import { useNextTables } from './room-tables.ts'
import { tableTexts } from './texts.ts'

const words = tableTexts.file

export function TableFile() {
  const { source, fileTables, progress, problem } = useOwnTable()
  const isDisabled = useLab(({ run }) => isActive(run))
  const example = exampleTables.find(({ name }) => name === source?.example)
  return (
    <Card title={words.title} gap={10} className="table-file">
      {source && (
        <Stack component="ul" gap={6}>
          {fileTables.map(({ name, rows, columns, notes }) => (
            <li key={name}>
              <strong dir="auto">{example?.title ?? name}</strong>{' '}
              <span className="dim">{words.size(rows, columns.length)}</span>
              {notes.length > 0 && <p className="dim small">{notes.join(' ')}</p>}
            </li>
          ))}
          {example && <Credit example={example} file={source.files[0]} />}
          {!isSmallEnoughToStore(source) && <li className="dim small">{words.tooLargeToStore}</li>}
        </Stack>
      )}
      <Group gap="6px 10px">
        <FileButton
          multiple
          onChange={(files) => void openTables(files)}
          inputProps={{
            'aria-label': words.choose,
            // Without this reset, choosing the same file again would do nothing.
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
              disabled={isDisabled}
            >
              {source ? words.chooseOther : words.choose}
            </Button>
          )}
        </FileButton>
        {source ? (
          <Button variant="subtle" color="gray" disabled={isDisabled} onClick={removeTable}>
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
        <fieldset disabled={isDisabled}>
          <OwnerSelector source={source} />
          <ReadOptionsForm key={source.files[0].name} source={source} />
        </fieldset>
      ) : (
        <ExampleList isDisabled={isDisabled} />
      )}
    </Card>
  )
}

function ExampleList({ isDisabled }: { isDisabled: boolean }) {
  const { chooseColumns } = useDataActions()
  const open = async (example: ExampleTable) => {
    const isFirstTable = useNextTables.getState().tabs.length === 0
    await openExampleTable(example)
    if (isFirstTable && !isLockedByOtherTab(useLab.getState().room))
      chooseColumns({ label: example.label })
  }
  return (
    <>
      <p className="dim small">{words.limits}</p>
      <StoredData kind="table" />
      <h3>{words.examples}</h3>
      <Stack component="ul" gap={8}>
        {exampleTables.map((example) => (
          <li key={example.name}>
            <Button variant="light" disabled={isDisabled} onClick={() => void open(example)}>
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

/**
 * Selects how the rows are divided among owners, and whether this tab simulates all owners or holds
 * the rows of only one.
 */
function OwnerSelector({
  source: { owners: ownerColumn, only: ownOwnerName },
}: {
  source: ChosenFiles
}) {
  const { fileTables, ownerTables } = useOwnTable()
  const ownerColumnChoices = useMemo(
    () => (fileTables.length === 1 ? listOwnerColumns(fileTables[0]) : null),
    [fileTables],
  )
  return (
    <Group gap={8} grow align="start">
      {ownerColumnChoices && (
        <NativeSelect
          label={words.owners}
          value={ownerColumn}
          onChange={({ currentTarget }) => divideTable({ owners: currentTarget.value })}
          data={[
            { value: '', label: words.undivided },
            { value: ROUND_ROBIN, label: words.roundRobin },
            ...ownerColumnChoices.map(({ name }) => ({ value: name, label: words.byColumn(name) })),
          ]}
        />
      )}
      {ownerTables.length > 1 && (
        <NativeSelect
          label={words.ownShareLabel}
          value={ownOwnerName}
          onChange={({ currentTarget }) => divideTable({ only: currentTarget.value })}
          data={[{ value: '', label: words.all }, ...new Set(ownerTables.map(({ name }) => name))]}
        />
      )}
    </Group>
  )
}

/** A form that reads the file again with other missing values, column types or another sheet. */
function ReadOptionsForm({ source }: { source: ChosenFiles }) {
  const [options, setOptions] =
    useState<Pick<ChosenFiles, 'missing' | 'notMissing' | 'sheet' | 'types'>>(source)
  const { missing, notMissing = '', sheet, types = [] } = options
  const columnNames = useOwnTable(({ fileTables }) => fileTables)[0].columns.map(({ name }) => name)
  const [selectedColumnName, selectColumnName] = useState('')
  const name = columnNames.includes(selectedColumnName) ? selectedColumnName : columnNames[0]
  const setType = (value: string) => {
    // The list is empty if the value is no type, which removes the user's choice for this column.
    const newEntry = columnTypes.flatMap((type) => (type === value ? [{ name, type }] : []))
    setOptions({
      ...options,
      types: [...types.filter((other) => other.name !== name), ...newEntry],
    })
  }
  return (
    <details>
      <summary>{words.readOptions}</summary>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          void readChosenFiles({ ...source, missing, notMissing, sheet, types })
        }}
      >
        <Stack gap={8} mt={6} align="start">
          <TextInput
            label={words.missing}
            description={words.missingHelp}
            value={missing}
            onChange={({ currentTarget }) =>
              setOptions({ ...options, missing: currentTarget.value })
            }
          />
          <TextInput
            w="100%"
            label={words.notMissing}
            description={words.notMissingHelp}
            value={notMissing}
            onChange={({ currentTarget }) =>
              setOptions({ ...options, notMissing: currentTarget.value })
            }
          />
          <Group gap={8} grow w="100%">
            <NativeSelect
              label={words.columnToType}
              value={name}
              data={columnNames}
              onChange={({ currentTarget }) => selectColumnName(currentTarget.value)}
            />
            <NativeSelect
              label={words.columnType}
              value={types.find((entry) => entry.name === name)?.type ?? ''}
              data={Object.entries(words.types).map(([value, label]) => ({ value, label }))}
              onChange={({ currentTarget }) => setType(currentTarget.value)}
            />
          </Group>
          {/\.xls[xm]$/i.test(source.files[0].name) && (
            <TextInput
              label={words.sheet}
              value={sheet}
              onChange={({ currentTarget }) =>
                setOptions({ ...options, sheet: currentTarget.value })
              }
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
