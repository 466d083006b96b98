/*
 * The form of a comparison: one setting of a run, the values to try, the number of seeds, and the
 * control runs (IID, centralized, no communication).
 */

import { Button, Checkbox, Group, NativeSelect, TextInput } from '@mantine/core'
import { PlayIcon } from 'lucide-react'
import { useMemo, useState } from 'react'
import { getFieldLabel, headerTexts } from '../../../../app/api/base.ts'
import { checkRunDraft, countTabWorkers, useActions, useLab } from '../../../../app/api/lab.ts'
import { formatRunTitle, formatSettingValue } from '../../../../app/api/records.ts'
import { Card, Choice } from '../../../../app/api/widgets.ts'
import { findUserData, type RunConfig } from '../../../../engine/index.ts'
import { toDraft } from '../../../../library/index.ts'
import { type ControlId, controlIds } from '../../sweep/controls.ts'
import { countRuns, listExpectedRuns } from '../../sweep/tuning.ts'
import {
  listOfferedValues,
  listVariableFields,
  planComparison,
  writeComparisonSweep,
} from './definition.ts'
import { QueueTime } from './QueueTime.tsx'
import { runComparison } from './queue.ts'
import { openComparison } from './store.ts'
import { comparisonTexts as words } from './texts.ts'

/** Starts from the settings in the dashboard's form. */
export function NewComparison() {
  const config = useLab((state) => checkRunDraft(state.draft, countTabWorkers(state)).config)
  // Invalid settings cannot be compared, and neither can runs on the user's own data.
  const refusal = config ? findUserData(config) && words.ownData : headerTexts.controls.invalidHint
  return (
    <Card
      className="new-comparison"
      gap={8}
      title={words.create}
      unit={config && words.ofRun(formatRunTitle(config))}
      help={words.createHelp}
      empty={refusal}
    >
      {config && <ComparisonForm config={config} />}
    </Card>
  )
}

/**
 * This many values are listed before "Show all". For algorithms, they are the papers' and the
 * recommended ones.
 */
const INITIALLY_LISTED_COUNT = 9
const seedCountOptions = { 1: '1', 2: '2', 3: '3', 5: '5', 10: '10' }

function ComparisonForm({ config }: { config: RunConfig }) {
  const actions = useActions()
  const simulated = useLab((state) => state.simulated)
  const fields = useMemo(() => listVariableFields(config, simulated), [config, simulated])
  const [path, setPath] = useState('algorithm.id')
  const field = fields.find((candidate) => candidate.path === path) ?? fields[0]
  const [checkedValuesByKey, setCheckedValuesByKey] = useState<Record<string, string[]>>({})
  const [typedText, setTypedText] = useState('')
  const [seedCountText, setSeedCountText] = useState('3')
  const [controlRunIds, setControlRunIds] = useState<ControlId[]>([])

  const [showsAll, setShowsAll] = useState(false)

  const currentValue = String(toDraft(config)[field.path])
  // The checked values are remembered for each setting and its current value. The offered values
  // depend on the current one, and a checked value must stay among them.
  const checkedValuesKey = `${field.path} ${currentValue}`
  const checkedValues = checkedValuesByKey[checkedValuesKey] ?? [currentValue]
  const typedValues = field.kind === 'number' ? typedText.split(/,?\s+|;/).filter(Boolean) : []
  const values = [...new Set([...checkedValues, ...typedValues])]
  const sweepText = writeComparisonSweep(config, {
    path: field.path,
    values,
    seeds: Number(seedCountText),
    controls: controlRunIds,
  })
  const planning = useMemo(() => planComparison(sweepText), [sweepText])
  const problems = values.length === 0 ? [words.noValue] : planning.problems
  const offeredValues = listOfferedValues(field, config)
  const visibleValues = offeredValues.filter(
    (value, i) =>
      showsAll ||
      offeredValues.length <= INITIALLY_LISTED_COUNT + 1 ||
      i < INITIALLY_LISTED_COUNT ||
      value === currentValue ||
      checkedValues.includes(value),
  )
  const start = () => {
    void openComparison({ text: sweepText, simulated, isRunning: false })
    void runComparison(actions)
  }
  const chooseSetting = (path: string) => {
    setPath(path)
    setTypedText('')
    setShowsAll(false)
  }
  return (
    <>
      <Group gap={12} align="end">
        <NativeSelect
          label={words.setting}
          value={field.path}
          data={fields.map(({ path }) => ({ value: path, label: getFieldLabel(path) }))}
          onChange={({ currentTarget }) => chooseSetting(currentTarget.value)}
        />
        {field.kind === 'number' && (
          <TextInput
            label={words.otherValues}
            value={typedText}
            onChange={({ currentTarget }) => setTypedText(currentTarget.value)}
          />
        )}
      </Group>
      <Checkbox.Group
        size="xs"
        label={words.values}
        value={checkedValues}
        onChange={(newValues) =>
          setCheckedValuesByKey({ ...checkedValuesByKey, [checkedValuesKey]: newValues })
        }
      >
        <div className="compared-values">
          {visibleValues.map((value) => (
            <Checkbox key={value} value={value} label={formatSettingValue(field.path, value)} />
          ))}
          {(showsAll || visibleValues.length < offeredValues.length) && (
            <button
              type="button"
              className="plain"
              aria-expanded={showsAll}
              onClick={() => setShowsAll(!showsAll)}
            >
              {showsAll ? words.showFewer : words.showAll(offeredValues.length)}
            </button>
          )}
        </div>
      </Checkbox.Group>
      <Group gap="8px 24px" align="end">
        <fieldset>
          <legend>{words.seeds}</legend>
          <Choice
            label={words.seeds}
            options={seedCountOptions}
            value={seedCountText}
            onChange={setSeedCountText}
          />
        </fieldset>
        <Checkbox.Group
          size="xs"
          label={words.controls}
          value={controlRunIds}
          onChange={setControlRunIds}
        >
          <Group gap={12} py={6}>
            {controlIds.map((id) => (
              <Checkbox key={id} value={id} label={words.controlNames[id]} />
            ))}
          </Group>
        </Checkbox.Group>
        {planning.plan && (
          <QueueTime
            runs={listExpectedRuns(planning.plan).map((run) => run.config)}
            simulated={simulated}
          />
        )}
        <Button ml="auto" leftSection={<PlayIcon />} disabled={problems.length > 0} onClick={start}>
          {words.start(planning.plan ? countRuns(planning.plan) : 0)}
        </Button>
      </Group>
      {problems.map((problem) => (
        <p key={problem} className="problem" role="alert">
          {problem}
        </p>
      ))}
    </>
  )
}
