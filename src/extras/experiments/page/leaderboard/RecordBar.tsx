import { Button, CloseButton, Group, TextInput } from '@mantine/core'
import { type FormEvent, type ReactNode, useEffect, useRef, useState } from 'react'
import { isActive } from '../../../../app/api/base.ts'
import { addToLog, useActions, useLab } from '../../../../app/api/lab.ts'
import { formatRunTitle } from '../../../../app/api/records.ts'
import { type ConfigIssue, getErrorMessage } from '../../../../engine/index.ts'
import { outcomeOf, settingsOf, whyUnrepeatable } from '../../leaderboard/outcome.ts'
import { MAX_NAME_LENGTH, type RunRecord } from '../../leaderboard/record.ts'
import { whyNoEntry } from '../../leaderboard/tables.ts'
import { checkRecord, saveRecord } from './actions.ts'
import { closeRecord, type OpenedRecord, type WantedRecord } from './shown-record.ts'
import { recordTexts as words } from './texts.ts'
import './record-bar.css'

/** The record that somebody has opened, with its check, or the one that somebody is making. */
export default function RecordBar({ shown }: { shown: OpenedRecord | WantedRecord }) {
  const bar = useRef<HTMLElement>(null)
  const subject = shown.kind === 'opened' ? shown.record : shown
  // It is asked for from a menu or a list that may be far away.
  // biome-ignore lint/correctness/useExhaustiveDependencies: the effect must run for each record
  useEffect(() => bar.current?.focus(), [subject])
  const close = () => {
    closeRecord()
    document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
  }
  return (
    <section ref={bar} className="card record-bar" aria-label={words.title} tabIndex={-1}>
      <header>
        <h2>
          {words.title} {shown.kind === 'opened' && words.by(shown.record.by)}
        </h2>
        <CloseButton aria-label={words.close} onClick={close} />
      </header>
      {shown.kind === 'opened' ? (
        <Check opened={shown} />
      ) : (
        <Making key={shown.summary.run} run={shown} />
      )}
    </section>
  )
}

function Check({ opened }: { opened: OpenedRecord }) {
  const actions = useActions()
  const isBusy = useLab(({ run }) => isActive(run))
  const { record, check } = opened
  return (
    <Claim {...record}>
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
    </Claim>
  )
}

function Making({ run }: { run: WantedRecord }) {
  const [name, setName] = useState('')
  const [isSaving, setIsSaving] = useState(false)
  const issues = whyUnrepeatable(run)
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
    <Claim config={settingsOf(run.summary)} result={outcomeOf(run.summary)}>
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
    </Claim>
  )
}

function Claim({
  config,
  result,
  children,
}: Pick<RunRecord, 'config' | 'result'> & { children: ReactNode }) {
  const issues = whyNoEntry({ config, result })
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
