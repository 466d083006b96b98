/*
 * A program in a room: it finds the room, brings its data, and follows the runs. To the others it
 * is a tab like any other.
 */

import {
  isActive,
  modelOfRun,
  type RunState,
  readSettingsResponse,
  type Tab,
  type WorkerEvent,
} from '../../cluster/index.ts'
import {
  computePrivacyBudget,
  type EvaluationEvent,
  isPersonalized,
  logIgnored,
  type MetricEvent,
  MIN_EXAMPLES,
  type ResolveOptions,
  type SettingValues,
  sleep,
  sum,
  type TrainedModel,
  userDataOf,
  usesLegacyPipeline,
} from '../../engine/index.ts'
import { auditOf, bring } from '../../extras/own-data/library/bring.ts'
import { type OwnData, ownData } from '../../extras/own-data/library/data.ts'
import { controls } from '../../extras/own-data/library/rows.ts'
import { configure } from '../../extras/own-data/pipeline/prepare.ts'
import { chooseColumns } from '../../extras/own-data/room/index.ts'
import { modelRelayOf } from '../../extras/own-data/room/model-relay.ts'
import { tableSumsOf } from '../../extras/own-data/room/table-sums.ts'
import { columnChoiceSchema } from '../../extras/own-data/tables/fit.ts'
import { roomExtras } from '../../extras/room.ts'
import { MAX_TABS, mendedLink, type Schema, SETTINGS_FILE } from '../../p2p/index.ts'
import { createArgumentError } from '../argument-error.ts'
import { HeadlessWorker } from '../headless-worker.ts'
import { type JoinedRoom, roomAt } from '../room-link.ts'
import { runOf, unlessAborted } from '../run.ts'
import type * as tabswarm from '../tabswarm.d.ts'
import type { Environment, StartedWorker } from './environment.ts'
import { modelFrom, outcomeOf } from './model.ts'
import { defaultsOf, warnAbout, withNotes, withSettings } from './settings.ts'

const JOIN_LIMIT_MS = 60_000
/** Time for the last messages to be sent. */
const GOODBYE_MS = 300

type JoinOptions = NonNullable<Parameters<typeof tabswarm.join>[1]>

export async function joinIn(
  environment: Environment,
  place: string | URL,
  options: JoinOptions = {},
): Promise<tabswarm.Room> {
  const { name = '', signal } = options
  if (typeof name !== 'string') throw createArgumentError('name', name, 'text')
  const data =
    options.data === undefined
      ? null
      : ownData(
          options.data,
          'data',
          usesLegacyPipeline({}, defaultsOf({ defaults: options.defaults })),
        )
  warnAbout(data?.notes ?? [])
  const found = await findRoom(place, options.lab ?? environment.lab, signal)
  const { iceServers = found.iceServers, close = () => {} } =
    (await environment.openWebRtc?.(found.iceServers)) ?? {}
  const room = new ProgramInRoom(environment, { ...found, iceServers }, name, data, close)
  try {
    await room.enter(signal)
    return room
  } catch (error) {
    await room.leave()
    throw error
  }
}

async function findRoom(
  place: string | URL,
  lab: string | URL | null,
  signal?: AbortSignal,
): Promise<JoinedRoom> {
  const text = String(place ?? '').trim()
  const isLink = /^https?:/i.test(text)
  if (text === '' || (isLink && !URL.canParse(text)))
    throw createArgumentError('room', place, 'a link from “Copy link”, or the code of a room')
  if (!isLink && !URL.canParse(String(lab)))
    throw createArgumentError(
      'lab',
      lab ?? undefined,
      'the address of the lab in which this code was made. A link needs none',
    )
  const page = isLink
    ? mendedLink(new URL(text))
    : new URL(`#${new URLSearchParams({ room: text })}`, String(lab))
  const limit = AbortSignal.timeout(JOIN_LIMIT_MS)
  const answer = await unlessAborted(
    fetch(new URL(SETTINGS_FILE, page), { signal: limit }),
    signal,
  ).catch((cause: unknown) => {
    signal?.throwIfAborted()
    const allow =
      typeof document === 'undefined'
        ? ''
        : ` It must allow this page: start it with --allow ${location.hostname}.`
    throw new Error(`The lab at ${page.origin} does not answer.${allow}`, { cause })
  })
  // The lab says which names it accepts.
  if (answer.status === 403) throw new Error((await answer.text()).trim())
  const { settings, problem } = await readSettingsResponse(answer)
  if (problem) throw new Error(problem)
  return roomAt(page, settings, 'room')
}

class ProgramInRoom implements tabswarm.Room {
  private readonly worker: StartedWorker
  private readonly headless: HeadlessWorker
  private readonly tab: Tab
  /** the model of a finished run */
  private trained: { run: string; model: TrainedModel } | null = null
  /** Fires when this tab is out of the room for good. */
  private readonly gone = new AbortController()
  private readonly waiting = new Set<() => void>()
  /** of each worker, for the privacy budget */
  private readonly lastSteps = new Map<number, MetricEvent>()
  private readonly preparing = new Set<(event: tabswarm.RunEvent) => void>()
  private leaving: Promise<void> | null = null

  constructor(
    private readonly environment: Environment,
    invitation: JoinedRoom,
    name: string,
    private readonly data: OwnData | null,
    private readonly closeWebRtc: () => void,
  ) {
    const take = (event: WorkerEvent) => {
      if (event.type === 'progress')
        for (const tell of this.preparing)
          tell({ type: 'preparing', stage: event.stage, fraction: event.fraction })
      this.headless.take(event)
    }
    this.worker = environment.startWorker(
      take,
      (message) => void this.end(new Error(message)),
      invitation.datasetsUrl,
    )
    this.worker.post({ type: 'cores', most: environment.cores })
    this.headless = new HeadlessWorker({
      invitation,
      name,
      post: this.worker.post,
      extras: roomExtras,
    })
    this.tab = this.headless.tab
    modelRelayOf(this.tab).listen((model) => this.keep(model))
    this.tab.coordinator.onMetrics((events) => {
      for (const event of events) if (event.type === 'step') this.lastSteps.set(event.rank, event)
    })
    this.tab.coordinator.subscribe(() => this.follow())
    // Browsers need 20 seconds to notice a page that has gone without a word.
    if (typeof document !== 'undefined')
      addEventListener('pagehide', () => void this.leave(), { signal: this.gone.signal })
  }

  /** Waits until this tab is in the room, and says what it brings. */
  async enter(signal?: AbortSignal): Promise<void> {
    const { room } = this.tab
    const late = () =>
      this.end(
        new Error(
          `The room could not be entered within ${JOIN_LIMIT_MS / 1000} seconds. ${room.getState().errors.join(' ')}`.trim(),
        ),
      )
    const timer = setTimeout(late, JOIN_LIMIT_MS)
    await this.until(() => room.getState().phase === 'joined', signal).finally(() =>
      clearTimeout(timer),
    )
    if (this.data) await bring(this.tab, this.data)
  }

  get tabs() {
    return this.tab.room.getState().tabs.map(({ id, name, self }) => ({ id, name, isSelf: self }))
  }

  async waitFor(count: number, { signal }: { signal?: AbortSignal } = {}): Promise<void> {
    if (!Number.isInteger(count) || count < 1 || count > MAX_TABS)
      throw createArgumentError('tabs', count, `1 to ${MAX_TABS}`)
    await this.until(() => this.bringing().length >= count, signal)
  }

  /** How much each tab has that could train with this one. */
  private bringing(): number[] {
    const { data } = this
    const all = [...this.tab.coordinator.getState().tabs.values()]
    if (!data) return all.map(() => 0)
    if (data.modality === 'tabular') return all.flatMap(({ table }) => table?.outline.rows ?? [])
    return all
      .map(({ pictures, passages }) =>
        data.modality === 'text' ? (passages ?? 0) : sum(pictures.map(({ count }) => count)),
      )
      .filter((count) => count >= MIN_EXAMPLES)
  }

  train(settings?: tabswarm.Settings, { signal }: { signal?: AbortSignal } = {}): tabswarm.Run {
    return runOf(async (tell, signal) => {
      const { coordinator } = this.tab
      const { config, notes, saved } = await withSettings(settings, (given, options) =>
        this.configOf(given, options, signal),
      )
      signal.throwIfAborted()
      warnAbout(notes)
      const before = coordinator.getState().run?.id
      await coordinator.start(config, saved)
      try {
        return await this.modelAfter(before, tell, signal, notes)
      } catch (error) {
        if (signal.aborted) await coordinator.stop().catch(logIgnored('run', 'stopping the run'))
        throw error
      }
    }, signal)
  }

  nextRun({ signal }: { signal?: AbortSignal } = {}): tabswarm.Run {
    const { run } = this.tab.coordinator.getState()
    return runOf(
      (tell, signal) => this.modelAfter(isUnderWay(run) ? undefined : run?.id, tell, signal),
      signal,
    )
  }

  private async configOf(
    given: SettingValues,
    options: ResolveOptions,
    signal: AbortSignal,
  ): Promise<ReturnType<typeof withNotes>> {
    const { data } = this
    const { coordinator } = this.tab
    if (given.workers !== undefined)
      throw createArgumentError(
        'workers',
        given.workers,
        'none; the tabs of the room are its workers',
      )
    if (!data || given.dataset !== undefined)
      return withNotes({ ...given, workers: this.tabs.length }, options)
    if (data.modality !== 'tabular') {
      const counts = this.bringing()
      const classNames =
        data.modality === 'images' ? coordinator.getState().classes.map(({ name }) => name) : []
      const facts = {
        modality: data.modality,
        classNames,
        count: sum(counts),
        ownerCount: Math.max(1, counts.length),
      }
      return configure(facts, given, options)
    }
    await chooseColumns(coordinator, data.choice)
    const chosen = JSON.stringify(columnChoiceSchema.parse(data.choice))
    await this.until(
      () =>
        JSON.stringify(coordinator.getState().columns) === chosen &&
        Boolean(coordinator.getState().tabs.get(this.tab.room.selfId)?.table),
      signal,
    )
    return tableSumsOf(this.tab).configure(given, options)
  }

  /** Follows the first run that is not the one with this id. */
  private async modelAfter(
    before: string | undefined,
    tell: (event: tabswarm.RunEvent) => void,
    signal: AbortSignal,
    notes: readonly string[] = [],
  ): Promise<tabswarm.Model> {
    const { coordinator } = this.tab
    let last: EvaluationEvent | undefined
    const stop = coordinator.onMetrics((events) => {
      events.forEach(tell)
      for (const event of events)
        if (event.type === 'evaluation' && event.step >= (last?.step ?? 0)) last = event
    })
    this.preparing.add(tell)
    let id: string | undefined
    try {
      const { trained, config } = await this.until(() => {
        const { run, participates } = coordinator.getState()
        if (!run || run.id === before) return null
        id ??= run.id
        if (this.trained?.run === id) return { trained: this.trained.model, config: run.config }
        if (run.id !== id) throw new Error('Another run has begun.')
        if (run.phase === 'failed' || run.phase === 'stopped') throw new Error(run.message)
        // Only models of own data are handed to those who have watched, and never personal ones.
        if (
          run.phase === 'finished' &&
          !participates &&
          (!userDataOf(run.config) || run.config.personal !== 'none')
        )
          throw new Error('This tab has not trained in the run, so it has no model.')
        return null
      }, signal)
      const { data } = this
      const audit = auditOf(this.tab, data, trained.layout, controls)
      return {
        ...modelFrom({ ...trained, given: data?.given }, this.environment),
        ...outcomeOf(config, last, [...(data?.notes ?? []), ...notes, ...warnAbout(audit)]),
      }
    } finally {
      stop()
      this.preparing.delete(tell)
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
    if (!this.gone.signal.aborted) {
      this.gone.abort(reason)
      this.tab.room.leave()
      this.tab.coordinator.close()
      this.worker.close()
      this.leaving = sleep(GOODBYE_MS).then(this.closeWebRtc)
    }
    return Promise.resolve(this.leaving).then(() => {})
  }

  private follow(): void {
    const { headless } = this
    const { room, coordinator } = this.tab
    const { phase, errors } = room.getState()
    if (phase === 'left')
      return void this.end(new Error(errors.join(' ') || 'This tab is no longer in the room.'))
    const { run, participates } = coordinator.getState()
    if (run?.phase === 'preparing') this.lastSteps.clear()
    if (
      run?.phase === 'finished' &&
      participates &&
      headless.models &&
      this.trained?.run !== run.id
    ) {
      const budget = computePrivacyBudget(run.config, false, [...this.lastSteps.values()])
      const model = modelOfRun(
        run.config,
        headless.models[isPersonalized(run.config) ? 'own' : 'averaged'],
        budget,
      )
      this.keep(model)
      modelRelayOf(this.tab).share(modelOfRun(run.config, headless.models.averaged, budget))
    }
    for (const check of [...this.waiting]) check()
  }

  private keep(model: TrainedModel): void {
    const { run } = this.tab.coordinator.getState()
    if (run) this.trained = { run: run.id, model }
    for (const check of [...this.waiting]) check()
  }

  /**
   * Resolves with what a function finds, which is asked after every change. Rejects with what it
   * throws, and when this tab is out of the room.
   */
  private async until<Value>(
    find: () => Value | null | false,
    signal?: AbortSignal,
  ): Promise<Value> {
    let check = () => {}
    const found = new Promise<Value>((resolve, reject) => {
      check = () => {
        try {
          const value = find()
          if (value) resolve(value)
        } catch (error) {
          reject(error)
        }
      }
    })
    this.gone.signal.throwIfAborted()
    this.waiting.add(check)
    check()
    return unlessAborted(unlessAborted(found, this.gone.signal), signal).finally(() =>
      this.waiting.delete(check),
    )
  }
}

const isUnderWay = (run: RunState | null) => run !== null && isActive(run)
