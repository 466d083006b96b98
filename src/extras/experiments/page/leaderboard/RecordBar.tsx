import { Button, CloseButton, Group, TextInput } from '@mantine/core'
import { type FormEvent, type ReactNode, useEffect, useRef, useState } from 'react'
import { isActive } from '../../../../app/api/base.ts'
import { addToLog, useActions, useLab } from '../../../../app/api/lab.ts'
import { formatRunTitle } from '../../../../app/api/records.ts'
import { type ConfigIssue, getErrorMessage } from '../../../../engine/index.ts'
import {
  computeOutcome,
  listRecordObstacles,
  type RunRecord,
  readEffectiveConfig,
} from '../../leaderboard/outcome.ts'
import { MAX_NAME_LENGTH } from '../../leaderboard/record.ts'
import { listDisqualifications } from '../../leaderboard/tables.ts'
import { checkRecord, saveRecord } from './actions.ts'
import { closeRecord, type OpenedRecord, type RecordInProgress } from './shown-record.ts'
import { recordTexts as words } from './texts.ts'
import './record-bar.css'

/**
 * The bar for a record, which is an entry of the leaderboard: one that the user has opened and can
 * check, or one that they are making.
 */
export default function RecordBar({ shown }: { shown: OpenedRecord | RecordInProgress }) {
  const barRef = useRef<HTMLElement>(null)
  const shownRecord = shown.kind === 'opened' ? shown.record : shown
  // The bar takes the focus, since the menu or list that opens it may be far away.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the effect must run for each record
  useEffect(() => barRef.current?.focus(), [shownRecord])
  const close = () => {
    closeRecord()
    document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
  }
  return (
    <section ref={barRef} className="card record-bar" aria-label={words.title} tabIndex={-1}>
      <header>
        <h2>
          {words.title} {shown.kind === 'opened' && words.by(shown.record.by)}
        </h2>
        <CloseButton aria-label={words.close} onClick={close} />
      </header>
      {shown.kind === 'opened' ? (
        <RecordCheck opened={shown} />
      ) : (
        <RecordForm key={shown.summary.run} run={shown} />
      )}
    </section>
  )
}

/**
 * Shows an opened record, and offers to check it by repeating its run. `check` is the stage of that
 * check as a string, or its verdict as an object.
 */
function RecordCheck({ opened }: { opened: OpenedRecord }) {
  const actions = useActions()
  const isBusy = useLab(({ run }) => isActive(run))
  const { record, check } = opened
  return (
    <RecordSummary {...record}>
      <div role="status">
        {typeof check === 'object' ? (
          <div className={`note ${check.status === 'fails' ? 'warn' : 'good'}`}>
            <strong>{check.text}</strong>
            {check.differences.map((line) => (
              <p key={line}>{line}</p>
            ))}
          </div>
        ) : (
          check !== 'waiting' && words[check]
        )}
      </div>
      {(check === 'waiting' || check === 'stopped') && (
        <Group gap={10}>
          <Button disabled={isBusy} onClick={() => void checkRecord(opened, actions)}>
            {words.check}
          </Button>
          {'gpu' in navigator && (
            <Button
              variant="default"
              disabled={isBusy}
              onClick={() => void checkRecord(opened, actions, 'wgsl')}
            >
              {words.checkOnGpu}
            </Button>
          )}
          {isBusy && <span className="dim">{words.busy}</span>}
        </Group>
      )}
    </RecordSummary>
  )
}

/** Asks for the user's name and saves a finished run as a record, if others can repeat that run. */
function RecordForm({ run }: { run: RecordInProgress }) {
  const [name, setName] = useState('')
  const [isSaving, setIsSaving] = useState(false)
  const issues = listRecordObstacles(run)
  if (issues.length > 0)
    return (
      <div className="note warn">
        {words.unrepeatable}
        <Issues issues={issues} />
      </div>
    )
  const save = (event: FormEvent) => {
    event.preventDefault()
    setIsSaving(true)
    saveRecord(run, name)
      .catch((error: unknown) => addToLog('error', getErrorMessage(error)))
      .finally(() => setIsSaving(false))
  }
  return (
    <RecordSummary config={readEffectiveConfig(run.summary)} result={computeOutcome(run.summary)}>
      <Group component="form" align="end" gap={10} onSubmit={save}>
        <TextInput
          label={words.name}
          maxLength={MAX_NAME_LENGTH}
          value={name}
          onChange={(event) => setName(event.currentTarget.value)}
        />
        <Button type="submit" disabled={name.trim() === ''} loading={isSaving}>
          {words.save}
        </Button>
      </Group>
    </RecordSummary>
  )
}

/** Shows a run's result, and whether it qualifies for the leaderboard or why not. */
function RecordSummary({
  config,
  result,
  children,
}: Pick<RunRecord, 'config' | 'result'> & { children: ReactNode }) {
  const issues = listDisqualifications({ config, result })
  return (
    <>
      <p>
        <bdi>{formatRunTitle(config)}</bdi>: <strong>{words.claim(result)}</strong>
      </p>
      {issues.length === 0 ? (
        <p>{words.entry}</p>
      ) : (
        <details>
          <summary>{words.noEntry}</summary>
          <Issues issues={issues} />
        </details>
      )}
      {children}
    </>
  )
}

const Issues = ({ issues }: { issues: ConfigIssue[] }) => (
  <ul>
    {issues.map(({ field, message }) => (
      <li key={field}>
        <strong>{field}</strong>: {message}
      </li>
    ))}
  </ul>
)
