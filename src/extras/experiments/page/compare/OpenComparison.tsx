/* A comparison that has been started or opened: how far it is, its buttons, and its results. */

import { Button, Group, Progress } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useMemo, useRef } from 'react'
import { isActive } from '../../../../app/api/base.ts'
import { WhereChoice } from '../../../../app/api/dashboard.ts'
import { copySettingsToForm, useActions, useLab, useStoredRuns } from '../../../../app/api/lab.ts'
import { listFreeTabs } from '../../../../app/api/records.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { getErrorMessage, type RunConfig } from '../../../../engine/index.ts'
import type { SweepPlan } from '../../sweep/plan.ts'
import { countRuns, expectedRuns, type Records, wantedRuns } from '../../sweep/tuning.ts'
import { SweepResults } from '../results/SweepResults.tsx'
import { planOfText, tabsOf } from './definition.ts'
import { QueueTime } from './QueueTime.tsx'
import { cancelComparison, runComparison } from './queue.ts'
import { agreements, reportedIn } from './reported.ts'
import { curvesOfPlan, recordsFor, useColors } from './results.ts'
import { ShareMenu } from './ShareMenu.tsx'
import { type Comparison, closeComparison, setComparison } from './store.ts'
import { comparisonTexts as words } from './texts.ts'
import { useAwaited } from './use-awaited.ts'

export function OpenComparison({ comparison }: { comparison: Comparison }) {
  const { plan, problems } = useMemo(() => planOfText(comparison.text), [comparison.text])
  if (plan) return <Planned comparison={comparison} plan={plan} />
  return (
    <Card title={words.title} gap={6} legend={<CloseButton />}>
      {problems.map((problem) => (
        <p key={problem} className="problem" role="alert">
          {problem}
        </p>
      ))}
    </Card>
  )
}

function Planned({ comparison, plan }: { comparison: Comparison; plan: SweepPlan }) {
  const actions = useActions()
  const { simulated, isRunning } = comparison
  const kept = useStoredRuns(({ runs }) => runs)
  const tabs = useLab(({ room, run }) => (isActive(run) ? null : listFreeTabs(room).length))
  const records = useAwaited(
    useMemo(() => recordsFor(plan, simulated, kept ?? []), [plan, simulated, kept]),
  )
  const all = countRuns(plan, records ?? undefined)
  const done = records ? wantedRuns(plan, records).flatMap(({ key }) => records.get(key) ?? []) : []
  const missing = all - done.length
  const waiting = records ? expectedRuns(plan, records).filter(({ key }) => !records.has(key)) : []
  const { reported, problem } = useMemo(
    () => readReported(comparison.reported, plan),
    [comparison.reported, plan],
  )
  const showsReported = reported !== undefined && missing > 0
  const agreed = reported ? agreements(reported, done) : []
  const shown = showsReported ? reported : records
  const curves = useColors(useMemo(() => curvesOfPlan(plan, shown ?? new Map()), [plan, shown]))
  const status = useRef<HTMLParagraphElement>(null)
  // biome-ignore lint/correctness/useExhaustiveDependencies: the button that had the focus goes when the runs begin, and when they are over
  useEffect(() => {
    if (document.activeElement === document.body) status.current?.focus({ preventScroll: true })
  }, [isRunning, missing])
  return (
    <>
      <section className="card" aria-label={words.title} style={{ gap: 6 }}>
        <Group gap="6px 10px">
          <p ref={status} tabIndex={-1} role="status">
            <strong>
              {words.done(done.length, all)}
              {reported && words.here}
            </strong>
          </p>
          <Progress
            flex={1}
            miw={60}
            size={5}
            value={(100 * done.length) / all}
            aria-label={words.title}
          />
          {waiting.length > 0 && (!reported || isRunning) && (
            <QueueTime runs={waiting.map(({ config }) => config)} simulated={simulated} />
          )}
          {!isRunning && missing > 0 && (
            <WhereChoice
              simulated={simulated}
              onChange={(simulated) => setComparison({ ...comparison, simulated })}
            />
          )}
          {(isRunning || missing > 0) && (
            <Button
              variant={isRunning ? 'default' : 'filled'}
              leftSection={isRunning ? <SquareIcon /> : <PlayIcon />}
              onClick={isRunning ? cancelComparison : () => void runComparison(actions)}
            >
              {isRunning ? words.cancel : reported ? words.again : words.start(missing)}
            </Button>
          )}
          <ShareMenu
            comparison={comparison}
            name={plan.name}
            curves={curves}
            shown={showsReported ? [...reported.values()] : done}
            own={done}
          />
          {!isRunning && <CloseButton first={reported && plan.rows[0].choices[0].runs[0].config} />}
        </Group>
        {problem && (
          <p className="problem" role="alert">
            {problem}
          </p>
        )}
        {reported && (
          <p className={agreed.includes(false) ? 'note warn' : 'note'} role="status">
            {showsReported ? words.reported : words.repeated}{' '}
            {agreed.length > 0 && words.agreed(agreed.filter(Boolean).length, agreed.length)}
          </p>
        )}
        {!simulated && missing > 0 && tabs !== null && tabs !== tabsOf(plan) && (
          <p className="note warn" role="alert">
            {words.needsTabs(tabsOf(plan), tabs)}
          </p>
        )}
        {plan.notes?.length ? (
          <details className="small dim">
            <summary>{words.notes(plan.notes.length)}</summary>
            {plan.notes.map((note) => (
              <p key={note}>{note}</p>
            ))}
          </details>
        ) : null}
      </section>
      <SweepResults name={plan.name} curves={curves} />
    </>
  )
}

function readReported(
  code: string | undefined,
  plan: SweepPlan,
): { reported?: Records; problem?: string } {
  try {
    return code === undefined ? {} : { reported: reportedIn(code, plan) }
  } catch (error) {
    return { problem: getErrorMessage(error) }
  }
}

/** @param first settings for the form, which has never had those of a link */
function CloseButton({ first }: { first?: RunConfig }) {
  const close = () => {
    document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
    closeComparison()
    if (first) copySettingsToForm({ config: first, simulated: true })
  }
  return (
    <Button variant="default" onClick={close}>
      {words.create}
    </Button>
  )
}
