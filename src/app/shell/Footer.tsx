import { Box, Button, Drawer, Group, Menu } from '@mantine/core'
import { isPersonalized } from '../../engine/index.ts'
import { isActive, isHost, type ShownRun } from '../base/state.ts'
import { pageTexts } from '../base/texts/page.ts'
import { ExportItems } from '../dashboard/past-runs/ExportItems.tsx'
import { exportTexts } from '../dashboard/past-runs/texts.ts'
import { useActions } from '../lab/actions-context.ts'
import type { Exportable } from '../lab/extras.ts'
import { useKeptRuns } from '../lab/past-runs/kept-runs.ts'
import { pastRunTexts } from '../lab/past-runs/texts.ts'
import { useTrained } from '../lab/predictions/insight-store.ts'
import { isKeptApart, listSiblingTabs } from '../lab/run/own-tabs.ts'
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

/** What is happening and what to try next, with buttons for the log and the export. */
export function Footer() {
  return (
    <Group component="footer" className="bottom" gap={8} wrap="nowrap">
      <Sentence />
      <TogetherButton />
      <LogButton />
      <ExportButton />
    </Group>
  )
}

/**
 * A sentence about the latest numbers stays for this long, so that people and screen readers can
 * finish it.
 */
const SENTENCE_MS = 8_000
const noMetrics = new MetricsStore()

function Sentence() {
  const now = useLab(describeSituation)
  // Whatever does not follow from the numbers changes at once.
  const topic = useLab(
    (state) => `${state.run?.id} ${describeSituation({ ...state, metrics: noMetrics })}`,
  )
  const text = useSteady(now, topic)
  return (
    <Box component="p" className="sentence" flex={1} miw={0} role="status">
      {text}
    </Box>
  )
}

/** Returns a value that changes at once if the topic does, and otherwise only from time to time. */
function useSteady(value: string, topic: string): string {
  const [steady, setSteady] = useState({ value, topic, atMs: performance.now() })
  useEffect(() => {
    if (value === steady.value && topic === steady.topic) return
    const update = () => setSteady({ value, topic, atMs: performance.now() })
    const waitMs = topic === steady.topic ? steady.atMs + SENTENCE_MS - performance.now() : 0
    if (waitMs <= 0) return update()
    const timer = setTimeout(update, waitMs)
    return () => clearTimeout(timer)
  }, [value, topic, steady])
  return steady.value
}

/** One click from a simulation to a run in the tabs that this browser has open. */
function TogetherButton() {
  const { trainTogether } = useActions()
  const isOffered = useLab(isKeptApart)
  const tabs = useLab(({ room }) => 1 + listSiblingTabs(room).length)
  if (!isOffered) return null
  return (
    // A refusal is already in the log and on the screen.
    <Button
      variant="light"
      leftSection={<NetworkIcon />}
      title={runTexts.together.help}
      onClick={() => void trainTogether().catch(logIgnored('run', 'starting a run'))}
    >
      {runTexts.together.label(tabs)}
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
  const nothing = useLab(({ metrics }) => metrics.isEmpty)
  return (
    <Menu position="top-end">
      <Menu.Target>
        <Button
          variant="subtle"
          color="gray"
          leftSection={<DownloadIcon />}
          disabled={!run || nothing}
        >
          {exportTexts.export}
        </Button>
      </Menu.Target>
      <Menu.Dropdown mah="calc(100dvh - 60px)" style={{ overflowY: 'auto' }}>
        {run && <Exports run={run} />}
      </Menu.Dropdown>
    </Menu>
  )
}

/** A recording is exported as a whole, whichever moment of it is on screen. */
function runOnScreen(): Exportable {
  const { run, metrics, room, replay } = useLab.getState()
  if (replay) return { run: replay.storedRun, metrics: replay.cursor.recording.allMetrics }
  if (!run) throw new Error(chartTexts.empty)
  const kept = useKeptRuns.getState().runs?.find(({ id }) => id === run.id)
  return { run: kept ?? toStoredRun(run, metrics, room, Date.now()), metrics }
}

/**
 * Besides its metrics, the run on screen has the model of its last evaluation, and a checkpoint
 * while it trains.
 */
function Exports({ run }: { run: ShownRun }) {
  const { saveRun } = useActions()
  const hosts = useLab(({ room }) => isHost(room))
  const model = useTrained(run)
  const owner = isPersonalized(run.config) && model ? run.workers[model.rank].name : undefined
  const saveable = run.phase !== 'preparing' && (run.simulation !== null || hosts) && isActive(run)
  const { save, unsaveable } = pastRunTexts.checkpoint
  return (
    <ExportItems
      getRun={() => runOnScreen().run}
      loadRun={async () => runOnScreen()}
      model={model}
      owner={owner}
    >
      <Menu.Item
        disabled={!saveable}
        title={saveable ? undefined : unsaveable}
        onClick={() => void saveRun().catch(logIgnored('storage', 'saving a checkpoint'))}
      >
        {save}
      </Menu.Item>
      <Slot name="modelExports" given={{ config: run.config, model }} />
    </ExportItems>
  )
}
