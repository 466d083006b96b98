/*
 * The dashboard's footer: a sentence that says what is happening and what to try next, and buttons
 * for the log and the export.
 */

import { Box, Button, Drawer, Group, Menu } from '@mantine/core'
import { isPersonalized } from '../../engine/index.ts'
import { isActive, isOwnTabHost, type ShownRun } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { ExportItems } from '../dashboard/past-runs/ExportItems.tsx'
import { StoredCheckpointItem, useStoredModel } from '../dashboard/past-runs/stored-exports.tsx'
import { exportTexts } from '../dashboard/past-runs/texts.ts'
import { useActions } from '../lab/actions-context.ts'
import type { Exportable } from '../lab/extras.ts'
import { useStoredRuns } from '../lab/past-runs/stored-runs.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useTrainedModel } from '../lab/predictions/insight-store.ts'
import { isSimulationBlockingSiblings, listSiblingTabs } from '../lab/run/sibling-tabs.ts'
import { runTexts } from '../lab/run/texts.ts'
import { Slot } from '../lab/Slot.tsx'
import { describeSituation } from '../lab/sentence.ts'
import { useLab } from '../lab/store.ts'
import { chartTexts } from '../record/charts/texts.ts'
import { MetricsStore } from '../record/metrics/metrics-store.ts'
import { toStoredRun } from '../record/past-runs/stored-run.ts'
import './footer.css'
import { useDisclosure } from '@mantine/hooks'
import { DownloadIcon, NetworkIcon, TextAlignStartIcon } from 'lucide-react'
import { useEffect, useState } from 'react'
import { logIgnored } from '../../engine/index.ts'

export function Footer() {
  return (
    <Group component="footer" className="bottom" gap={8} wrap="nowrap">
      <StatusSentence />
      <TrainInTabsButton />
      <LogButton />
      <ExportButton />
    </Group>
  )
}

/**
 * A sentence about the latest numbers stays for this long, so that people and screen readers can
 * finish it.
 */
const MIN_SENTENCE_MS = 8_000
const noMetrics = new MetricsStore()

function StatusSentence() {
  const currentSentence = useLab(describeSituation)
  // The topic is the sentence as it would be without any metrics. A new topic is shown at once,
  // while new numbers must wait.
  const topic = useLab(
    (state) => `${state.run?.id} ${describeSituation({ ...state, metrics: noMetrics })}`,
  )
  const text = useThrottledText(currentSentence, topic)
  return (
    <Box component="p" className="sentence" flex={1} miw={0} role="status">
      {text}
    </Box>
  )
}

/** Returns `value`, but holds each text for `MIN_SENTENCE_MS` unless the topic changes. */
function useThrottledText(value: string, topic: string): string {
  const [shown, setShown] = useState({ value, topic, atMs: performance.now() })
  useEffect(() => {
    if (value === shown.value && topic === shown.topic) return
    const update = () => setShown({ value, topic, atMs: performance.now() })
    const waitMs = topic === shown.topic ? shown.atMs + MIN_SENTENCE_MS - performance.now() : 0
    if (waitMs <= 0) return update()
    const timer = setTimeout(update, waitMs)
    return () => clearTimeout(timer)
  }, [value, topic, shown])
  return shown.value
}

/** Stops a simulation, and trains in the tabs that this browser has open instead. */
function TrainInTabsButton() {
  const { trainTogether } = useActions()
  const isOffered = useLab(isSimulationBlockingSiblings)
  const tabCount = useLab(({ room }) => 1 + listSiblingTabs(room).length)
  if (!isOffered) return null
  return (
    // If the run cannot start, the action has already shown the reason to the user.
    <Button
      variant="light"
      leftSection={<NetworkIcon />}
      title={runTexts.together.help}
      onClick={() => void trainTogether().catch(logIgnored('run', 'starting a run'))}
    >
      {runTexts.together.label(tabCount)}
    </Button>
  )
}

function LogButton() {
  const log = useLab((state) => state.log)
  const [opened, { open, close }] = useDisclosure(false)
  return (
    <>
      <Button variant="subtle" color="gray" leftSection={<TextAlignStartIcon />} onClick={open}>
        {pageTexts.log}
      </Button>
      <Drawer opened={opened} onClose={close} title={pageTexts.log} position="right" size="md">
        {log.length === 0 ? (
          <p className="empty">{pageTexts.empty.log}</p>
        ) : (
          <ol className="log rows">
            {log.toReversed().map(({ atMs, level, text }, i) => (
              <Group
                component="li"
                // biome-ignore lint/suspicious/noArrayIndexKey: entries have no other identity
                key={log.length - i}
                data-level={level}
                gap={10}
                align="start"
                wrap="nowrap"
              >
                <time dateTime={new Date(atMs).toISOString()}>
                  {new Date(atMs).toLocaleTimeString('en-GB')}
                </time>
                <span>{text}</span>
              </Group>
            ))}
          </ol>
        )}
      </Drawer>
    </>
  )
}

function ExportButton() {
  const run = useLab((state) => state.run)
  const hasNoMetrics = useLab(({ metrics }) => metrics.isEmpty)
  return (
    <Menu position="top-end">
      <Menu.Target>
        <Button
          variant="subtle"
          color="gray"
          leftSection={<DownloadIcon />}
          disabled={!run || hasNoMetrics}
        >
          {exportTexts.export}
        </Button>
      </Menu.Target>
      <Menu.Dropdown mah="calc(100dvh - 60px)" style={{ overflowY: 'auto' }}>
        {run && <ExportMenuItems run={run} />}
      </Menu.Dropdown>
    </Menu>
  )
}

/** A recording is exported as a whole, whichever moment of it is on screen. */
function getRunOnScreen(): Exportable {
  const { run, metrics, room, replay } = useLab.getState()
  if (replay) return { run: replay.storedRun, metrics: replay.cursor.recording.allMetrics }
  if (!run) throw new Error(chartTexts.empty)
  const storedRun = useStoredRuns.getState().runs?.find(({ id }) => id === run.id)
  return { run: storedRun ?? toStoredRun(run, metrics, room, Date.now()), metrics }
}

/** The items of the export menu. What this tab cannot take from the live run comes from the storage. */
function ExportMenuItems({ run }: { run: ShownRun }) {
  const { saveRun } = useActions()
  const isHost = useLab(({ room }) => isOwnTabHost(room))
  const evaluatedModel = useTrainedModel(run)
  const storedModel = useStoredModel(run.id)
  const hasEndedEarly = run.phase === 'stopped' || run.phase === 'failed'
  const model = (hasEndedEarly ? storedModel : null) ?? evaluatedModel ?? storedModel
  const modelOwnerName =
    isPersonalized(run.config) && evaluatedModel && model === evaluatedModel
      ? run.workers[evaluatedModel.rank].name
      : undefined
  const canSave = run.phase !== 'preparing' && (run.simulation !== null || isHost) && isActive(run)
  const liveCheckpointItem = (
    <Menu.Item onClick={() => void saveRun().catch(logIgnored('storage', 'saving a checkpoint'))}>
      {pastRunTexts.checkpoint.save}
    </Menu.Item>
  )
  return (
    <ExportItems
      getRun={() => getRunOnScreen().run}
      loadRun={async () => getRunOnScreen()}
      model={model}
      owner={modelOwnerName}
      checkpointItem={canSave ? liveCheckpointItem : <StoredCheckpointItem runId={run.id} />}
    >
      <Slot name="modelExports" slotProps={{ config: run.config, model }} />
    </ExportItems>
  )
}
