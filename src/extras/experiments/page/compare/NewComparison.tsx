/* The form of a comparison: one setting of a run, its values, the seeds and the controls. */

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
import { countRuns, expectedRuns } from '../../sweep/tuning.ts'
import { offeredValues, planOfText, sweepTextOf, variableFields } from './definition.ts'
import { QueueTime } from './QueueTime.tsx'
import { runComparison } from './queue.ts'
import { setComparison } from './store.ts'
import { comparisonTexts as words } from './texts.ts'

/** Varies the settings of the form. */
export function NewComparison() {
  const config = useLab((state) => checkRunDraft(state.draft, countTabWorkers(state)).config)
  const refusal = config ? findUserData(config) && words.ownData : headerTexts.controls.invalidHint
  return (
    <Card
      className="new-comparison"
      gap={8}
      title={words.create}
      unit={config && words.of(formatRunTitle(config))}
      help={words.createHelp}
      empty={refusal}
    >
      {config && <Variations config={config} />}
    </Card>
  )
}

/** Of the algorithms, these are the papers' and the recommended ones. */
const FIRST_VALUES = 9
const seedCounts = { 1: '1', 2: '2', 3: '3', 5: '5', 10: '10' }

function Variations({ config }: { config: RunConfig }) {
  const actions = useActions()
  const simulated = useLab((state) => state.simulated)
  const fields = useMemo(() => variableFields(config, simulated), [config, simulated])
  const [path, setPath] = useState('algorithm.id')
  const field = fields.find((one) => one.path === path) ?? fields[0]
  const [ticks, setTicks] = useState<Record<string, string[]>>({})
  const [typed, setTyped] = useState('')
  const [seeds, setSeeds] = useState('3')
  const [controls, setControls] = useState<ControlId[]>([])

  const [showsAll, setShowsAll] = useState(false)

  const own = String(toDraft(config)[field.path])
  // Another value in the form has other values around it, and a tick must never be out of sight.
  const tickKey = `${field.path} ${own}`
  const ticked = ticks[tickKey] ?? [own]
  const others = field.kind === 'number' ? typed.split(/,?\s+|;/).filter(Boolean) : []
  const values = [...new Set([...ticked, ...others])]
  const text = sweepTextOf(config, { path: field.path, values, seeds: Number(seeds), controls })
  const planned = useMemo(() => planOfText(text), [text])
  const problems = values.length === 0 ? [words.noValue] : planned.problems
  const offered = offeredValues(field, config)
  const listed = offered.filter(
    (value, i) =>
      showsAll ||
      offered.length <= FIRST_VALUES + 1 ||
      i < FIRST_VALUES ||
      value === own ||
      ticked.includes(value),
  )
  const start = () => {
    setComparison({ text, simulated, isRunning: false })
    void runComparison(actions)
  }
  const vary = (path: string) => {
    setPath(path)
    setTyped('')
    setShowsAll(false)
  }
  return (
    <>
      <Group gap={12} align="end">
        <NativeSelect
          label={words.setting}
          value={field.path}
          data={fields.map(({ path }) => ({ value: path, label: getFieldLabel(path) }))}
          onChange={({ currentTarget }) => vary(currentTarget.value)}
        />
        {field.kind === 'number' && (
          <TextInput
            label={words.otherValues}
            value={typed}
            onChange={({ currentTarget }) => setTyped(currentTarget.value)}
          />
        )}
      </Group>
      <Checkbox.Group
        size="xs"
        label={words.values}
        value={ticked}
        onChange={(now) => setTicks({ ...ticks, [tickKey]: now })}
      >
        <div className="compared-values">
          {listed.map((value) => (
            <Checkbox key={value} value={value} label={formatSettingValue(field.path, value)} />
          ))}
          {(showsAll || listed.length < offered.length) && (
            <button
              type="button"
              className="plain"
              aria-expanded={showsAll}
              onClick={() => setShowsAll(!showsAll)}
            >
              {showsAll ? words.fewer : words.all(offered.length)}
            </button>
          )}
        </div>
      </Checkbox.Group>
      <Group gap="8px 24px" align="end">
        <fieldset>
          <legend>{words.seeds}</legend>
          <Choice label={words.seeds} options={seedCounts} value={seeds} onChange={setSeeds} />
        </fieldset>
        <Checkbox.Group size="xs" label={words.controls} value={controls} onChange={setControls}>
          <Group gap={12} py={6}>
            {controlIds.map((id) => (
              <Checkbox key={id} value={id} label={words.controlNames[id]} />
            ))}
          </Group>
        </Checkbox.Group>
        {planned.plan && (
          <QueueTime
            runs={expectedRuns(planned.plan).map((run) => run.config)}
            simulated={simulated}
          />
        )}
        <Button ml="auto" leftSection={<PlayIcon />} disabled={problems.length > 0} onClick={start}>
          {words.start(planned.plan ? countRuns(planned.plan) : 0)}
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
