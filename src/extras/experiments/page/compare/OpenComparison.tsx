/*
 * A comparison that has been started or opened: its progress, its buttons, and its results. A
 * shared link can carry reported results, which are shown until this browser has repeated the runs.
 */

import { Button, Group, Progress } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useMemo, useRef } from 'react'
import { isActive } from '../../../../app/api/base.ts'
import { WhereChoice } from '../../../../app/api/dashboard.ts'
import {
  copySettingsToForm,
  logErrors,
  useActions,
  useLab,
  useStoredRuns,
} from '../../../../app/api/lab.ts'
import { listFreeTabs } from '../../../../app/api/records.ts'
import { Card } from '../../../../app/api/widgets.ts'
import { getErrorMessage, type RunConfig } from '../../../../engine/index.ts'
import { restoreOpenedModel, useOpenedModel } from '../../../models/page/imported-model.ts'
import type { SweepPlan } from '../../sweep/plan-types.ts'
import { countRuns, listExpectedRuns, listNeededRuns, type Records } from '../../sweep/tuning.ts'
import { SweepResults } from '../results/SweepResults.tsx'
import { countPlanTabs, planComparison } from './definition.ts'
import { QueueTime } from './QueueTime.tsx'
import { cancelComparison, runComparison } from './queue.ts'
import { type Agreement, compareWithReported, parseReportedResults } from './reported.ts'
import { buildPlanCurves, findStoredRecords, useChartColors } from './results.ts'
import { ShareMenu } from './ShareMenu.tsx'
import { type Comparison, closeComparison, openComparison } from './store.ts'
import { comparisonTexts as words } from './texts.ts'
import { useAwaited } from './use-awaited.ts'

export function OpenComparison({ comparison }: { comparison: Comparison }) {
  const { parsedModel } = useOpenedModel()
  useEffect(() => logErrors(restoreOpenedModel), [])
  // `comparison.text` describes the sweep, and the plan lists the runs that it needs.
  // biome-ignore lint/correctness/useExhaustiveDependencies: a plan may need the imported model
  const { plan, problems } = useMemo(
    () => planComparison(comparison.text),
    [comparison.text, parsedModel],
  )
  if (plan) return <PlannedComparison comparison={comparison} plan={plan} />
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

function PlannedComparison({ comparison, plan }: { comparison: Comparison; plan: SweepPlan }) {
  const actions = useActions()
  const { simulated, isRunning } = comparison
  const storedRuns = useStoredRuns(({ runs }) => runs)
  const freeTabCount = useLab(({ room, run }) => (isActive(run) ? null : listFreeTabs(room).length))
  const records = useAwaited(
    useMemo(
      () => findStoredRecords(plan, simulated, storedRuns ?? []),
      [plan, simulated, storedRuns],
    ),
  )
  const runCount = countRuns(plan, records ?? undefined)
  const doneRuns = records
    ? listNeededRuns(plan, records).flatMap(({ key }) => records.get(key) ?? [])
    : []
  const missingCount = runCount - doneRuns.length
  const waitingRuns = records
    ? listExpectedRuns(plan, records).filter(({ key }) => !records.has(key))
    : []
  const { reported: reportedRecords, problem } = useMemo(
    () => readReported(comparison.reported, plan),
    [comparison.reported, plan],
  )
  const showsReported = reportedRecords !== undefined && missingCount > 0
  const agreements = reportedRecords ? compareWithReported(reportedRecords, doneRuns) : []
  const shownRecords = showsReported ? reportedRecords : records
  const curves = useChartColors(
    useMemo(() => buildPlanCurves(plan, shownRecords ?? new Map()), [plan, shownRecords]),
  )
  const startLabel = reportedRecords ? words.runAgain : words.start(missingCount)
  const statusRef = useRef<HTMLParagraphElement>(null)
  // biome-ignore lint/correctness/useExhaustiveDependencies: the button that had the focus goes when the runs begin, and when they are over
  useEffect(() => {
    if (document.activeElement === document.body) statusRef.current?.focus({ preventScroll: true })
  }, [isRunning, missingCount])
  return (
    <>
      <section className="card" aria-label={words.title} style={{ gap: 6 }}>
        <Group gap="6px 10px">
          <p ref={statusRef} tabIndex={-1} role="status">
            <strong>
              {words.runsDone(doneRuns.length, runCount)}
              {reportedRecords && words.doneHereSuffix}
            </strong>
          </p>
          <Progress
            flex={1}
            miw={60}
            size={5}
            value={(100 * doneRuns.length) / runCount}
            aria-label={words.title}
          />
          {waitingRuns.length > 0 && (!reportedRecords || isRunning) && (
            <QueueTime runs={waitingRuns.map(({ config }) => config)} simulated={simulated} />
          )}
          {!isRunning && missingCount > 0 && (
            <WhereChoice
              simulated={simulated}
              onChange={(simulated) => void openComparison({ ...comparison, simulated })}
            />
          )}
          {(isRunning || missingCount > 0) && (
            <Button
              variant={isRunning ? 'default' : 'filled'}
              leftSection={isRunning ? <SquareIcon /> : <PlayIcon />}
              onClick={isRunning ? cancelComparison : () => void runComparison(actions)}
            >
              {isRunning ? words.cancel : startLabel}
            </Button>
          )}
          <ShareMenu
            comparison={comparison}
            name={plan.name}
            curves={curves}
            shownRuns={showsReported ? [...reportedRecords.values()] : doneRuns}
            localRuns={doneRuns}
          />
          {!isRunning && (
            <CloseButton
              firstConfig={reportedRecords && plan.rows[0].candidates[0].runs[0].config}
            />
          )}
        </Group>
        {problem && (
          <p className="problem" role="alert">
            {problem}
          </p>
        )}
        {reportedRecords && (
          <p className={agreements.includes('different') ? 'note warn' : 'note'} role="status">
            {showsReported ? words.reported : words.repeated}{' '}
            {agreements.length > 0 && describeAgreements(agreements)}
          </p>
        )}
        {!simulated &&
          missingCount > 0 &&
          freeTabCount !== null &&
          freeTabCount !== countPlanTabs(plan) && (
            <p className="note warn" role="alert">
              {words.needsTabs(countPlanTabs(plan), freeTabCount)}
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

function describeAgreements(agreements: readonly Agreement[]): string {
  const count = (wanted: Agreement) => agreements.filter((agreement) => agreement === wanted).length
  const sentences = [words.agreement(count('same'), agreements.length)]
  if (count('earlier-trainer') > 0) sentences.push(words.earlierTrainer(count('earlier-trainer')))
  if (count('different') > 0) sentences.push(words.otherBackend)
  return sentences.join(' ')
}

function readReported(
  linkCode: string | undefined,
  plan: SweepPlan,
): { reported?: Records; problem?: string } {
  try {
    return linkCode === undefined ? {} : { reported: parseReportedResults(linkCode, plan) }
  } catch (error) {
    return { problem: getErrorMessage(error) }
  }
}

/**
 * @param firstConfig settings to put into the form, since a comparison from a link did not start
 * there
 */
function CloseButton({ firstConfig }: { firstConfig?: RunConfig }) {
  const close = () => {
    document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
    closeComparison()
    if (firstConfig) copySettingsToForm({ config: firstConfig, simulated: true })
  }
  return (
    <Button variant="default" onClick={close}>
      {words.create}
    </Button>
  )
}
