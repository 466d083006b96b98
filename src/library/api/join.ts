/*
 * Implements the library's `join`. The program finds a room, which is a group of browser tabs that
 * train together, offers its data there, and follows the runs. The other tabs see it as one more
 * tab.
 */

import {
  addProtection,
  type ChosenTerms,
  isActive,
  type RunState,
  readSettingsResponse,
  type Tab,
  toModelWithProvenance,
  type WorkerEvent,
} from '../../cluster/index.ts'
import {
  computePrivacyBudget,
  type EvaluationEvent,
  findUserData,
  isPersonalized,
  logIgnored,
  type MetricEvent,
  MIN_EXAMPLES,
  type ResolveOptions,
  type SettingValues,
  sleep,
  sum,
  type TrainedModel,
  tryResolveConfig,
} from '../../engine/index.ts'
import { announceOwnData, auditOwnData, getDataKind } from '../../extras/own-data/library/bring.ts'
import { type OwnData, parseOwnData } from '../../extras/own-data/library/data.ts'
import { libraryOptionNames } from '../../extras/own-data/library/rows.ts'
import { parseTerms } from '../../extras/own-data/library/terms.ts'
import { configureUserDataRun } from '../../extras/own-data/pipeline/prepare.ts'
import { chooseColumns } from '../../extras/own-data/room/index.ts'
import { getModelRelay } from '../../extras/own-data/room/model-relay.ts'
import { countExamples, proposeForRoom } from '../../extras/own-data/room/owners.ts'
import { getTableSums } from '../../extras/own-data/room/table-sums.ts'
import { columnChoiceSchema } from '../../extras/own-data/tables/column-choice.ts'
import { roomExtras } from '../../extras/room.ts'
import { LAB_SETTINGS_FILE, MAX_TABS, repairLink, type Schema } from '../../p2p/index.ts'
import { createArgumentError } from '../argument-error.ts'
import { HeadlessWorker } from '../headless-worker.ts'
import { parseRoomLink, type RoomAddress } from '../room-link.ts'
import { createRunHandle, raceWithAbort } from '../run.ts'
import type * as tabswarm from '../tabswarm.d.ts'
import type { Environment, StartedWorker } from './environment.ts'
import { createPublicModel, describeRunOutcome } from './model.ts'
import { copySettings, planWithSettings, printWarnings, resolveWithNotes } from './settings.ts'

const JOIN_TIMEOUT_MS = 60_000
/** After leaving, WebRTC stays open this long, so that the last messages are sent. */
const CLOSE_DELAY_MS = 300

type JoinOptions = NonNullable<Parameters<typeof tabswarm.join>[1]>

export async function joinRoom(
  environment: Environment,
  linkOrCode: string | URL,
  options: JoinOptions = {},
): Promise<tabswarm.Room> {
  const { name = '', signal } = options
  if (typeof name !== 'string') throw createArgumentError('name', name, 'text')
  const data = options.data === undefined ? null : parseOwnData(options.data, 'data')
  if (!data && options.terms !== undefined)
    throw createArgumentError('terms', options.terms, 'none without data')
  const terms = parseTerms(options.terms ?? {})
  printWarnings(data?.notes ?? [])
  const address = await findRoom(linkOrCode, options.lab ?? environment.lab, signal)
  const { iceServers = address.iceServers, close = () => {} } =
    (await environment.openWebRtc?.(address.iceServers)) ?? {}
  const room = new ProgramInRoom(environment, { ...address, iceServers }, name, data, close)
  try {
    await room.enter(terms, signal)
    return room
  } catch (error) {
    await room.leave()
    throw error
  }
}

/** Resolves a link or a room code to the room's connection details, by asking the lab's server. */
async function findRoom(
  linkOrCode: string | URL,
  labUrl: string | URL | null,
  signal?: AbortSignal,
): Promise<RoomAddress> {
  const text = String(linkOrCode ?? '').trim()
  const isLink = /^https?:/i.test(text)
  if (text === '' || (isLink && !URL.canParse(text)))
    throw createArgumentError('room', linkOrCode, 'a link from “Copy link”, or the code of a room')
  if (!isLink && !URL.canParse(String(labUrl)))
    throw createArgumentError(
      'lab',
      labUrl ?? undefined,
      'the address of the lab in which this code was made. A link needs none',
    )
  const pageUrl = isLink
    ? repairLink(new URL(text))
    : new URL(`#${new URLSearchParams({ room: text })}`, String(labUrl))
  const timeoutSignal = AbortSignal.timeout(JOIN_TIMEOUT_MS)
  const response = await raceWithAbort(
    fetch(new URL(LAB_SETTINGS_FILE, pageUrl), { signal: timeoutSignal }),
    signal,
  ).catch((cause: unknown) => {
    signal?.throwIfAborted()
    const allowHint =
      typeof document === 'undefined'
        ? ''
        : ` It must allow this page: start it with --allow ${location.hostname}.`
    throw new Error(`The lab at ${pageUrl.origin} does not answer.${allowHint}`, { cause })
  })
  // The server's refusal lists the host names that it accepts.
  if (response.status === 403) throw new Error((await response.text()).trim())
  const { settings, problem } = await readSettingsResponse(response)
  if (problem) throw new Error(problem)
  return parseRoomLink(pageUrl, settings, 'room')
}

class ProgramInRoom implements tabswarm.Room {
  /** The thread that trains. */
  private readonly worker: StartedWorker
  private readonly headless: HeadlessWorker
  private readonly tab: Tab
  /** The model of the last finished run. */
  private lastFinishedRun: { run: string; model: TrainedModel } | null = null
  /** Aborts when this tab has left the room for good. */
  private readonly departure = new AbortController()
  /** The checks of pending `waitUntil` calls, which run after every change of state. */
  private readonly pendingChecks = new Set<() => void>()
  /** The last step event of each worker, by rank, from which the privacy budget is computed. */
  private readonly lastStepByRank = new Map<number, MetricEvent>()
  private readonly progressListeners = new Set<(event: tabswarm.RunEvent) => void>()
  private webRtcClosing: Promise<void> | null = null

  constructor(
    private readonly environment: Environment,
    roomAddress: RoomAddress,
    name: string,
    private readonly data: OwnData | null,
    private readonly closeWebRtc: () => void,
  ) {
    const handleWorkerEvent = (event: WorkerEvent) => {
      if (event.type === 'progress')
        for (const emit of this.progressListeners)
          emit({ type: 'preparing', stage: event.stage, fraction: event.fraction })
      this.headless.handleWorkerEvent(event)
    }
    this.worker = environment.startWorker(
      handleWorkerEvent,
      (message) => void this.end(new Error(message)),
      roomAddress.datasetsUrl,
    )
    this.worker.post({ type: 'cores', maxCount: environment.cores })
    this.headless = new HeadlessWorker({
      invitation: roomAddress,
      name,
      chargeStore: environment.chargeStore,
      post: this.worker.post,
      extras: roomExtras,
    })
    this.tab = this.headless.tab
    getModelRelay(this.tab).listen((model) => this.storeModel(model))
    this.tab.coordinator.onMetrics((events) => {
      for (const event of events)
        if (event.type === 'step') this.lastStepByRank.set(event.rank, event)
    })
    this.tab.coordinator.subscribe(() => this.handleStateChange())
    // Other tabs would need 20 seconds to notice a page that has closed without leaving.
    if (typeof document !== 'undefined')
      addEventListener('pagehide', () => void this.leave(), { signal: this.departure.signal })
  }

  /** Waits until this tab is in the room, and announces its data. */
  async enter(terms: ChosenTerms, signal?: AbortSignal): Promise<void> {
    const { room } = this.tab
    const failOnTimeout = () =>
      this.end(
        new Error(
          `The room could not be entered within ${JOIN_TIMEOUT_MS / 1000} seconds. ${room.getState().errors.join(' ')}`.trim(),
        ),
      )
    const timer = setTimeout(failOnTimeout, JOIN_TIMEOUT_MS)
    await this.waitUntil(() => room.getState().phase === 'joined', signal).finally(() =>
      clearTimeout(timer),
    )
    if (this.data) await announceOwnData(this.tab, this.data, terms)
  }

  get tabs() {
    return this.tab.room.getState().tabs.map(({ id, name, self }) => ({ id, name, isSelf: self }))
  }

  async waitFor(count: number, { signal }: { signal?: AbortSignal } = {}): Promise<void> {
    if (!Number.isInteger(count) || count < 1 || count > MAX_TABS)
      throw createArgumentError('tabs', count, `1 to ${MAX_TABS}`)
    await this.waitUntil(() => this.countExamplesByTab().length >= count, signal)
  }

  /**
   * Returns the number of examples of each tab that could train with this one; zeros without own
   * data.
   */
  private countExamplesByTab(): number[] {
    const { data } = this
    const tabs = [...this.tab.coordinator.getState().tabs.values()]
    if (!data) return tabs.map(() => 0)
    return tabs
      .map((about) => countExamples(about, getDataKind(data)))
      .filter((count) => count >= MIN_EXAMPLES)
  }

  train(
    givenSettings?: tabswarm.Settings,
    { signal }: { signal?: AbortSignal } = {},
  ): tabswarm.Run {
    const settings = copySettings(givenSettings)
    return createRunHandle(async (emit, signal) => {
      const { coordinator } = this.tab
      const { config, notes, saved } = await planWithSettings(settings, (choices, options) =>
        this.resolveRunConfig(choices, options, signal),
      )
      signal.throwIfAborted()
      printWarnings(notes)
      const previousRunId = coordinator.getState().run?.id
      await coordinator.start(config, saved)
      try {
        return await this.followNextRun(previousRunId, emit, signal, notes)
      } catch (error) {
        if (signal.aborted) await coordinator.stop().catch(logIgnored('run', 'stopping the run'))
        throw error
      }
    }, signal)
  }

  nextRun({ signal }: { signal?: AbortSignal } = {}): tabswarm.Run {
    const { run } = this.tab.coordinator.getState()
    return createRunHandle(
      (emit, signal) => this.followNextRun(isRunActive(run) ? undefined : run?.id, emit, signal),
      signal,
    )
  }

  /** Resolves the settings of a run on a built-in data set, or on the data of the room's tabs. */
  private async resolveRunConfig(
    choices: SettingValues,
    options: ResolveOptions,
    signal: AbortSignal,
  ): Promise<ReturnType<typeof resolveWithNotes>> {
    const { data } = this
    const { coordinator } = this.tab
    if (choices.workers !== undefined)
      throw createArgumentError(
        'workers',
        choices.workers,
        'none; the tabs of the room are its workers',
      )
    if (!data || choices.dataset !== undefined)
      return resolveWithNotes({ ...choices, workers: this.tabs.length }, options)
    const kind = getDataKind(data)
    // A program that turns secure aggregation off agrees to that for its own data, and only for that.
    if (choices.secureAggregation === false) coordinator.terms.agree(kind)
    if (data.modality !== 'tabular') {
      const counts = this.countExamplesByTab()
      const classNames =
        data.modality === 'images' ? coordinator.getState().classes.map(({ name }) => name) : []
      const facts = {
        modality: data.modality,
        classNames,
        count: sum(counts),
        ownerCount: Math.max(1, counts.length),
      }
      const protectedChoices = addProtection(choices, proposeForRoom(this.tab, kind), (values) =>
        tryResolveConfig(values, { ...options, data: facts }),
      )
      const run = await configureUserDataRun(facts, protectedChoices, options)
      if (run.config.imageStatistics !== 'auto') return run
      const imageStatistics = (await getTableSums(this.tab).measureImages()) ?? 'cifar10'
      return { ...run, config: { ...run.config, imageStatistics } }
    }
    await chooseColumns(coordinator, data.choice)
    const columnsJson = JSON.stringify(columnChoiceSchema.parse(data.choice))
    await this.waitUntil(
      () =>
        JSON.stringify(coordinator.getState().columns) === columnsJson &&
        Boolean(coordinator.getState().tabs.get(this.tab.room.selfId)?.table),
      signal,
    )
    return getTableSums(this.tab).configure(choices, options)
  }

  /** Follows the first run whose id is not `previousRunId`, and returns its model. */
  private async followNextRun(
    previousRunId: string | undefined,
    emit: (event: tabswarm.RunEvent) => void,
    signal: AbortSignal,
    notes: readonly string[] = [],
  ): Promise<tabswarm.Model> {
    const { coordinator } = this.tab
    let lastEvaluation: EvaluationEvent | undefined
    const unsubscribe = coordinator.onMetrics((events) => {
      events.forEach(emit)
      for (const event of events)
        if (event.type === 'evaluation' && event.step >= (lastEvaluation?.step ?? 0))
          lastEvaluation = event
    })
    this.progressListeners.add(emit)
    let runId: string | undefined
    try {
      const { trained: trainedModel, config } = await this.waitUntil(() => {
        const { run, participates } = coordinator.getState()
        if (!run || run.id === previousRunId) return null
        runId ??= run.id
        if (this.lastFinishedRun?.run === runId)
          return { trained: this.lastFinishedRun.model, config: run.config }
        if (run.id !== runId) throw new Error('Another run has begun.')
        if (run.phase === 'failed' || run.phase === 'stopped') throw new Error(run.message)
        // Tabs that have not trained receive only models of user data, and never personalized ones.
        if (
          run.phase === 'finished' &&
          !participates &&
          (!findUserData(run.config) || run.config.personal !== 'none')
        )
          throw new Error('This tab has not trained in the run, so it has no model.')
        return null
      }, signal)
      const { data } = this
      // The tab that has started the run has the notes on spellings already.
      const auditNotes = auditOwnData(
        this.tab,
        data,
        trainedModel.layout,
        libraryOptionNames,
      ).filter((note) => !notes.includes(note))
      return {
        ...createPublicModel({ ...trainedModel, given: data?.inputFormat }, this.environment),
        ...describeRunOutcome(config, lastEvaluation, [
          ...(data?.notes ?? []),
          ...notes,
          ...printWarnings(auditNotes),
        ]),
      }
    } finally {
      unsubscribe()
      this.progressListeners.delete(emit)
    }
  }

  channel: tabswarm.Room['channel'] = (name, schema) => {
    if (typeof schema !== 'function' && !schema?.['~standard'])
      throw createArgumentError(
        'schema',
        schema,
        'a schema of zod, Valibot or ArkType, or a function',
      )
    if (String(name).startsWith('tabswarm:'))
      throw createArgumentError(
        'name',
        name,
        'names that do not begin with tabswarm:, which are the lab’s own',
      )
    return this.tab.room.channel(name, schema as Schema<never>)
  }

  leave(): Promise<void> {
    return this.end(new Error('This tab has left the room.'))
  }

  private end(reason: Error): Promise<void> {
    if (!this.departure.signal.aborted) {
      this.departure.abort(reason)
      this.tab.room.leave()
      this.tab.coordinator.close()
      this.worker.close()
      this.webRtcClosing = sleep(CLOSE_DELAY_MS).then(this.closeWebRtc)
    }
    return Promise.resolve(this.webRtcClosing).then(() => {})
  }

  /**
   * Ends this tab's membership if it is no longer in the room. Stores and shares the model of a
   * finished run.
   */
  private handleStateChange(): void {
    const { headless } = this
    const { room, coordinator } = this.tab
    const { phase, errors } = room.getState()
    if (phase === 'left')
      return void this.end(new Error(errors.join(' ') || 'This tab is no longer in the room.'))
    const { run, participates } = coordinator.getState()
    if (run?.phase === 'preparing') this.lastStepByRank.clear()
    if (
      run?.phase === 'finished' &&
      participates &&
      headless.models &&
      this.lastFinishedRun?.run !== run.id
    ) {
      const budget = computePrivacyBudget(run.config, false, [...this.lastStepByRank.values()])
      const model = toModelWithProvenance(
        run.config,
        headless.models[isPersonalized(run.config) ? 'own' : 'averaged'],
        budget,
      )
      this.storeModel(model)
      getModelRelay(this.tab).share(
        toModelWithProvenance(run.config, headless.models.averaged, budget),
      )
    }
    for (const check of [...this.pendingChecks]) check()
  }

  private storeModel(model: TrainedModel): void {
    const { run } = this.tab.coordinator.getState()
    if (run) this.lastFinishedRun = { run: run.id, model }
    for (const check of [...this.pendingChecks]) check()
  }

  /**
   * Calls `find` after every change of state, and resolves with its first truthy result. Rejects if
   * it throws, or when this tab leaves the room.
   */
  private async waitUntil<Value>(
    find: () => Value | null | false,
    signal?: AbortSignal,
  ): Promise<Value> {
    let check = () => {}
    const result = new Promise<Value>((resolve, reject) => {
      check = () => {
        try {
          const value = find()
          if (value) resolve(value)
        } catch (error) {
          reject(error)
        }
      }
    })
    this.departure.signal.throwIfAborted()
    this.pendingChecks.add(check)
    check()
    return raceWithAbort(raceWithAbort(result, this.departure.signal), signal).finally(() =>
      this.pendingChecks.delete(check),
    )
  }
}

const isRunActive = (run: RunState | null) => run !== null && isActive(run)
