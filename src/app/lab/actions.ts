import { createContext, useContext } from 'react'
import { type Faults, type Run, RunRefused, type Tab } from '../../cluster/index.ts'
import { parseRunConfig, type RunConfigInput, usesBackbone } from '../../engine/index.ts'
import type { PeerId } from '../../p2p/index.ts'
import { takeRun } from '../base/locks.ts'
import { isActive } from '../base/state.ts'
import { tabStorage } from '../base/storage.ts'
import { headerTexts } from '../base/texts/header.ts'
import { atStep } from '../base/texts/labels.ts'
import { keptRunOf } from '../record/past-runs/kept-run.ts'
import { noInsight } from '../record/predictions/recorded-insight.ts'
import type { Launch } from './extras.ts'
import { enterStep } from './lessons/visit.ts'
import { leaveFront, offerUndo, setSimulated } from './page-actions.ts'
import { type InterruptedRun, upTo, useInterrupted } from './past-runs/interrupted.ts'
import { recordingOf } from './past-runs/kept-runs.ts'
import { leaveReplay, openReplay } from './past-runs/replay.ts'
import { downloadRun, readRunFile } from './past-runs/run-files.ts'
import { pastRunTexts } from './past-runs/texts.ts'
import { insightOf, useInsight } from './predictions/insight-store.ts'
import { lockFor, rememberLock } from './room/lock.ts'
import { checkRun, tabWorkers } from './run/check-run.ts'
import { prepareFiles, waitForBackbone } from './run/data-sets.ts'
import { restoreDefaults } from './run/first-settings.ts'
import { freeOwnTabs } from './run/own-tabs.ts'
import type { SimulatedRun } from './run/simulated-run.ts'
import { addToLog, useLab } from './store.ts'
import type { PageWorker } from './threads/page-worker.ts'

/** Storage key of the name that the user gave this tab. The name lasts as long as the tab. */
export const NAME_KEY = 'tabswarm-name'
const MAX_NAME_LENGTH = 30

/**
 * What a user can ask of this tab. Refusals appear in the log, and functions that return a promise also reject with them. Components pass single functions on, so each is bound to its object.
 */
export class Actions {
  constructor(
    readonly tab: Tab,
    private readonly simulation: SimulatedRun,
    private readonly worker: Pick<PageWorker, 'post'>,
    /** Whether anybody is in a room; null if that cannot be found out. Without a secret, the room is one of this server. */
    readonly isAnybodyIn: (room: string, secret: string) => Promise<boolean | null>,
  ) {}

  /** Asks the host to start a run in the tabs of the room, or starts `config.workers` simulated workers in this tab. */
  start = (config: RunConfigInput, simulated = false): Promise<void> =>
    tellingRefusal(() => this.launch({ config, simulated, kind: 'new' }))

  /** Starts any run, after the extras have added what it needs. @throws RunRefused */
  launch = async (wanted: Launch): Promise<void> => {
    const { config, simulated, saved, brought, startInRoom } = await this.completed(wanted)
    if (usesBackbone(config)) await waitForBackbone()
    if (simulated) return this.simulation.start(parseRunConfig(config), saved, brought)
    return startInRoom?.() ?? this.tab.coordinator.start(config, saved)
  }

  private async completed(wanted: Launch): Promise<Launch> {
    let launch = wanted
    for (const extra of useLab.getState().extras) launch = (await extra.beforeRun?.(launch, this.tab)) ?? launch
    return launch
  }

  /** Stops the simulated runs of this browser's tabs, and starts the form's run in the tabs of the room, or with simulated workers. */
  trainTogether = async (simulated = false): Promise<void> => {
    await freeOwnTabs()
    setSimulated(simulated)
    const { draft, room } = useLab.getState()
    const { config } = checkRun(draft, tabWorkers({ room, simulated }))
    // The form says what is wrong with it.
    if (config) await this.start(config, simulated)
  }

  pause = (): void => quietly(() => this.run.pause())
  resume = (): void => quietly(() => this.run.resume())
  stepRound = (): void => quietly(() => this.run.stepRound())
  stop = (): void => quietly(() => this.run.stop())

  /** Saves the run under way to a file for the user. */
  saveRun = (): Promise<void> => tellingRefusal(() => this.run.save(downloadRun))

  /** Continues a run that was saved to a file. */
  openRun = (file: File): Promise<void> =>
    tellingRefusal(async () => {
      const { saved, metrics } = await readRunFile(file)
      const simulated = saved.simulated || useLab.getState().simulated
      await this.launch({ config: saved.config, simulated, kind: 'continued', saved: saved.workers })
      leaveFront()
      // The new run has cleared the charts, so the saved metrics are put back.
      useLab.setState(({ metricsVersion }) => ({ metrics, metricsVersion: metricsVersion + 1, view: 'charts' }))
      addToLog('info', pastRunTexts.checkpoint.opened(file.name, atStep(saved.config, saved.workers[0].steps)))
    })

  /** Continues a simulated run that ended with its page. */
  continueRun = (interrupted: InterruptedRun): Promise<void> =>
    tellingRefusal(async () => {
      const { run, step } = interrupted
      const { metrics, insight } = await recordingOf(run)
      const { brought } = await this.completed({ config: run.config, simulated: true, kind: 'continued', earlierShards: run.shards })
      const release = await takeRun(run.id)
      if (!release) {
        useInterrupted.setState({ interrupted: null })
        throw new RunRefused(pastRunTexts.interrupted.elsewhere)
      }
      try {
        this.simulation.continue(interrupted, release, brought)
      } catch (error) {
        release()
        throw error
      }
      useInterrupted.setState({ interrupted: null })
      // The run has cleared the charts. What it had measured after this step, it will measure again.
      const before = upTo(metrics, step)
      useLab.setState(({ metricsVersion }) => ({ metrics: before, metricsVersion: metricsVersion + 1, view: 'charts' }))
      useInsight.setState({ run: run.id, insight: insight ?? noInsight, models: new Map(), clients: new Map() })
      addToLog('info', pastRunTexts.checkpoint.opened(run.name, atStep(run.config, step)))
    })

  /** Clears this tab's charts and resets the form to the defaults, or to the settings of the current lesson step. Stops no run, and can be undone. */
  reset = (): void => {
    const undo = rememberScreen()
    leaveReplay()
    this.tab.coordinator.reset()
    this.simulation.forget()
    useLab.setState({ urlProblems: [], settingsNotes: [], earlier: [] })
    const { lesson } = useLab.getState()
    if (lesson) enterStep(lesson)
    else restoreDefaults()
    offerUndo(headerTexts.controls.wasReset, undo)
  }

  /** Names this tab. If another one has this name, it gets a number, so that nobody can pass for somebody else. */
  rename = (text: string): void => {
    const typed = text.trim().slice(0, MAX_NAME_LENGTH)
    if (typed === '') return
    const { tabs } = useLab.getState().room
    const isTaken = (name: string) => tabs.some((tab) => !tab.self && tab.name.toLowerCase() === name.toLowerCase())
    let name = typed
    for (let n = 2; isTaken(name); n++) name = `${typed} ${n}`
    tabStorage.setItem(NAME_KEY, name)
    this.tab.room.say({ name })
  }

  setLocked = (locked: boolean): void => {
    quietly(() => {
      this.tab.room.setLocked(locked)
      rememberLock(locked, useLab.getState().room)
    })
  }

  /**
   * For the host: decides for all tabs who trains in the next run, whether latecomers do, or which lesson everybody sees (null for none). A lesson also
   * locks the room while it lasts.
   */
  decide = (changes: Parameters<Tab['coordinator']['decide']>[0]): void => {
    quietly(() => {
      const { room: before } = useLab.getState()
      this.tab.coordinator.decide(changes)
      const lock = changes.lesson === undefined ? null : lockFor(changes.lesson, before)
      if (lock !== null) this.tab.room.setLocked(lock)
    })
  }

  /** Makes this tab's worker misbehave on purpose, such as train slowly or lose messages, until the next call. */
  misbehave = (faults: Faults): void => {
    // The worker hears of it first: in a locked room the store's listener takes it back at once, and must have the last word.
    this.worker.post({ type: 'faults', faults })
    useLab.setState({ faults })
  }

  /** For the host: removes a tab from the room for good. */
  removeTab = (id: PeerId): void => {
    quietly(() => this.tab.room.dismiss(id))
  }

  /** For the host: makes another tab the host. Only that tab can give the role back. */
  makeHost = (id: PeerId): void => {
    quietly(() => this.tab.room.handOver(id))
  }

  /** For a removed tab: reloads the page, so that it enters as a new visitor. */
  comeBack = (): void => location.reload()

  /** Prepares the official files of a data set in this browser. */
  prepareFiles = prepareFiles

  /** The run that the controls are for: one of this tab alone, or else that of the room. */
  private get run(): Run {
    return this.simulation.active ? this.simulation : this.tab.coordinator
  }
}

/** Returns a function that brings back the settings and the results that are on screen now. A run of this page returns as a recording. */
function rememberScreen(): () => void {
  const { draft, simulated, urlProblems, earlier, view, xAxis, run, metrics, room, replay } = useLab.getState()
  const recorded = replay && !replay.example ? { kept: replay.kept, metrics: replay.cursor.recording.whole, insight: replay.insight } : null
  const own =
    run && !replay && !metrics.isEmpty ? { kept: keptRunOf(run, metrics, room, Date.now()), metrics, insight: insightOf(run.id) } : null
  const shown = recorded ?? own
  return () => {
    if (shown && !isActive(useLab.getState().run)) openReplay(shown.kept, shown.metrics, shown.insight)
    useLab.setState({ draft, simulated, urlProblems, earlier, view, xAxis })
  }
}

/** Only the public part, so that tests and embedded parts can provide their own. */
export type LabActions = Pick<Actions, keyof Actions>

const ActionsContext = createContext<LabActions | null>(null)
export const ActionsProvider = ActionsContext.Provider

export function useActions(): LabActions {
  const actions = useContext(ActionsContext)
  if (!actions) throw new Error('useActions outside of ActionsProvider')
  return actions
}

/** Does the task. A refusal appears in the log, and the caller gets it too. */
export async function tellingRefusal(task: () => Promise<void> | void): Promise<void> {
  try {
    await task()
  } catch (error) {
    addToLog('warning', error instanceof Error ? error.message : String(error))
    throw error
  }
}

export const quietly = (task: () => Promise<void> | void): void => void tellingRefusal(task).catch(() => {})
