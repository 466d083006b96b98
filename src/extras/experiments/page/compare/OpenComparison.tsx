/* A comparison that has been started or opened: how far it is, its buttons, and its results. */

import { Button, Group, Menu, Progress } from '@mantine/core'
import { PlayIcon, Share2Icon, SquareIcon } from 'lucide-react'
import { useEffect, useMemo, useRef } from 'react'
import { download, fileNameOf } from '../../../../app/base/download.ts'
import { isActive } from '../../../../app/base/state.ts'
import { Card } from '../../../../app/base/widgets/Card.tsx'
import { CopyButton } from '../../../../app/base/widgets/CopyButton.tsx'
import { exportTexts } from '../../../../app/dashboard/past-runs/texts.ts'
import { WhereChoice } from '../../../../app/dashboard/run/RunForm.tsx'
import { useActions } from '../../../../app/lab/actions.ts'
import { offerUndo } from '../../../../app/lab/page-actions.ts'
import { metricsOf, useKeptRuns } from '../../../../app/lab/past-runs/kept-runs.ts'
import { addToLog, useLab } from '../../../../app/lab/store.ts'
import { freeTabs } from '../../../../app/record/cluster-view.ts'
import { saveTensorBoard } from '../../../../app/record/past-runs/tensorboard.ts'
import { messageOf, type RunConfig } from '../../../../engine/index.ts'
import { nameOf } from '../../figures/methods.ts'
import type { SweepPlan } from '../../sweep/plan.ts'
import { countRuns, wantedRuns } from '../../sweep/tuning.ts'
import { SweepResults } from '../results/SweepResults.tsx'
import { planOfText, tabsOf } from './definition.ts'
import { cancelComparison, runComparison } from './queue.ts'
import { curvesOfPlan, type KeptRecord, recordsFor } from './results.ts'
import { type Comparison, linkTo, setComparison, useComparison, varyRun } from './store.ts'
import { comparisonTexts as words } from './texts.ts'
import { useAwaited } from './use-awaited.ts'

export function OpenComparison({ comparison }: { comparison: Comparison }) {
  const { plan, problems } = useMemo(() => planOfText(comparison.text), [comparison.text])
  if (plan) return <Planned comparison={comparison} plan={plan} />
  return (
    <Card title={words.title} gap={6} legend={<CloseButton comparison={comparison} />}>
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
  const kept = useKeptRuns(({ runs }) => runs)
  const tabs = useLab(({ room, run }) => (isActive(run) ? null : freeTabs(room).length))
  const records = useAwaited(useMemo(() => recordsFor(plan, simulated, kept ?? []), [plan, simulated, kept]))
  const curves = useMemo(() => curvesOfPlan(plan, records ?? new Map()), [plan, records])
  const shown = useLab(({ run }) => run?.id)
  const all = countRuns(plan, records ?? undefined)
  const done = records ? wantedRuns(plan, records).flatMap(({ key }) => records.get(key) ?? []) : []
  const missing = all - done.length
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
            <strong>{words.done(done.length, all)}</strong>
          </p>
          <Progress flex={1} miw={60} size={5} value={(100 * done.length) / all} aria-label={words.title} />
          {!isRunning && missing > 0 && (
            <WhereChoice simulated={simulated} onChange={(simulated) => setComparison({ ...comparison, simulated })} />
          )}
          {(isRunning || missing > 0) && (
            <Button
              variant={isRunning ? 'default' : 'filled'}
              leftSection={isRunning ? <SquareIcon /> : <PlayIcon />}
              onClick={isRunning ? cancelComparison : () => void runComparison(actions)}
            >
              {isRunning ? words.cancel : words.start(missing)}
            </Button>
          )}
          <ShareMenu comparison={comparison} name={plan.name} records={done} />
          {!isRunning && (
            <CloseButton
              comparison={comparison}
              first={done.some(({ run }) => run.id === shown) ? plan.rows[0].choices[0].runs[0].config : undefined}
            />
          )}
        </Group>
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

/** @param first the run from which the next comparison starts, instead of the one on screen */
function CloseButton({ comparison, first }: { comparison: Comparison; first?: RunConfig }) {
  const close = () => {
    document.querySelector<HTMLElement>('.views [role=tab][aria-selected=true]')?.focus()
    setComparison(null)
    if (first) varyRun(first)
    offerUndo(words.closed, () => useComparison.getState().comparison?.isRunning || setComparison(comparison))
  }
  return (
    <Button variant="default" onClick={close}>
      {words.create}
    </Button>
  )
}

function ShareMenu({ comparison, name, records }: { comparison: Comparison; name: string; records: readonly KeptRecord[] }) {
  const file = fileNameOf(name, Date.now())
  const saveEvents = () => {
    const runs = records.map(({ run, settings }) => ({ name: nameOf(settings), endedAtMs: run.endedAtMs, read: () => metricsOf(run) }))
    saveTensorBoard(file, runs).catch((error: unknown) => addToLog('error', messageOf(error)))
  }
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button variant="default" leftSection={<Share2Icon />}>
          {words.share}
        </Button>
      </Menu.Target>
      <Menu.Dropdown>
        <CopyButton value={() => linkTo(comparison)}>
          {({ copied, copy }) => (
            <Menu.Item closeMenuOnClick={false} onClick={copy}>
              {copied ? words.copied : words.copyLink}
            </Menu.Item>
          )}
        </CopyButton>
        <Menu.Item onClick={() => download(`${file}.yaml`, new Blob([comparison.text]))}>{words.saveFile}</Menu.Item>
        <Menu.Item disabled={records.length === 0} onClick={saveEvents}>
          {exportTexts.tensorBoard}
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
