/*
 * How the tabs of a room agree on a layout (the columns with their scales and categories) before a
 * run on tables. Each tab publishes the schema of its table (column names and kinds, but no cells),
 * and from these every tab derives the same columns. The tab that starts the run then requests the
 * categories and the sums from which the scales follow, with noise if the run has differential
 * privacy. The tabs add the sums up by secure aggregation, so that nobody learns those of a single
 * table. A second request adds up their cross-validation results, which choose the model.
 * Before a run on images, a request adds up the moments of their pixels in the same way.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import {
  addDifferentialPrivacy,
  createOncePerTab,
  declinesRun,
  findBreach,
  isActive,
  listTrainingTabs,
  type Release,
  type RunCoordinator,
  RunRefused,
  readRoomPlan,
  readTerms,
} from '../../../cluster/index.ts'
import {
  ConfigError,
  computeStatisticsRho,
  findDifferentialPrivacy,
  getErrorMessage,
  isPrivacySwitch,
  LabError,
  logIgnored,
  MIN_EXAMPLES,
  MIN_SECURE_AGGREGATION_WORKERS,
  modalities,
  parseChoices,
  type ResolveOptions,
  type RunConfig,
  tryResolveConfig,
} from '../../../engine/index.ts'
import { MAX_MESSAGE_BYTES, type PeerId, type Room } from '../../../p2p/index.ts'
import { configureUserDataRun } from '../pipeline/prepare.ts'
import { computeMomentSums, poolImageStatistics } from '../pipeline/statistics.ts'
import type { ColumnChoice } from '../tables/column-choice.ts'
import {
  guessLabelColumn,
  matchTables,
  type NamedOutline,
  type TableMatch,
} from '../tables/match-tables.ts'
import type { AgreedLayout } from '../tables/noisy/layout.ts'
import { getTableSchema } from '../tables/schema.ts'
import { createNameLookup, type Table } from '../tables/table.ts'
import { listRowIds } from './example-ids.ts'
import { countExamples, proposeForRoom } from './owners.ts'
import { answerRequest, type SumsRequest } from './table-answers.ts'
import { MAX_JSON_CHARACTERS, TableRound, TOO_LONG_MESSAGE } from './table-round.ts'

/** Long enough to open channels over a slow network. */
const SUMS_TIMEOUT_MS = 30_000
/**
 * Frames that arrive before this tab has seen the request are buffered, within these limits for
 * each sender.
 */
const EARLY_FRAME_LIMITS = { frames: 8, bytes: 2_000_000 }

/** The tables of a room, as every tab sees them. */
export interface RoomTables {
  /** the tabs that have a table, with its schema, in the order of their ranks */
  tabs: (NamedOutline & { id: PeerId })[]
  /** what somebody has chosen, or else a guess; null if there is nothing to predict */
  choice: ColumnChoice | null
  /** which tables have the chosen columns; its `members` are positions in `tabs` */
  match: TableMatch | null
  /**
   * whether secure aggregation is possible: there are enough tables, and all browsers have Web
   * Crypto
   */
  canMask: boolean
}

export class TableSums {
  private table: Table | null = null
  private sampleImages: () => Uint8Array[] = () => []
  private round: { id: string; channel: TableRound; result: Promise<unknown> } | null = null
  /** The last request that this tab has compared with its terms. */
  private reviewedRequestId = ''
  private readonly earlyFrames = new Map<PeerId, ArrayBuffer[]>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('sums', {
      // A frame may arrive before its request, so any tab may send a short one.
      allowedBytes: (from) =>
        this.round?.channel.members.includes(from) ? MAX_MESSAGE_BYTES : EARLY_FRAME_LIMITS.bytes,
      onArrival: (from, frame) => this.receive(from, frame),
    })
    coordinator.subscribe(() => this.syncWithRoom())
  }

  /**
   * Sets this tab's table, and publishes its schema.
   * @throws RunRefused if the schema is too large for the room
   */
  setTable(table: Table | null): void {
    const outline = table && getTableSchema(table)
    const otherTables = [...this.coordinator.getState().tabs].flatMap(([id, presence]) =>
      id === this.room.selfId ? [] : (presence.table ?? []),
    )
    const isTooLong =
      outline !== null && JSON.stringify([outline, otherTables]).length > MAX_JSON_CHARACTERS
    this.table = isTooLong ? null : table
    this.coordinator.terms.setData('table', table && (() => listRowIds(table)))
    this.coordinator.updateAbout({ table: outline && !isTooLong ? { outline } : null })
    if (isTooLong) throw new RunRefused(TOO_LONG_MESSAGE)
  }

  /** @param sample returns some of the images on which this tab would train, in `POOLED_SHAPE` */
  setImages(sample: () => Uint8Array[]): void {
    this.sampleImages = sample
  }

  /**
   * Resolves with the setting `imageStatistics` for the images of all tabs. It is null if an owner's
   * terms rule out the measurement, or a tab does not answer.
   */
  async measureImages(): Promise<string | null> {
    const { about, owners } = this.deriveRequest(this.room.selfId, { images: true })
    const request = { about, images: true }
    const canAsk = !this.hasRun && !this.requester && this.canRequest(this.room.selfId)
    if (!canAsk || owners.length === 0 || this.countObjectors(request) > 0) return null
    try {
      return poolImageStatistics(await this.request<bigint[]>(request))
    } catch (error) {
      if (error instanceof RunRefused) return null
      throw error
    } finally {
      this.coordinator.updateAbout({ asksSums: null })
    }
  }

  private listImageOwners() {
    const { tabs, assignment } = this.coordinator.getState()
    return listTrainingTabs(this.room.getState().tabs, assignment).filter(({ id }) => {
      const about = tabs.get(id)
      const wouldTrain = about && !about.busy && !declinesRun(about, 'own')
      return wouldTrain && countExamples(about, 'pictures') >= MIN_EXAMPLES
    })
  }

  private canAllMask(owners: readonly { id: PeerId }[]): boolean {
    const { tabs } = this.coordinator.getState()
    return (
      owners.length >= MIN_SECURE_AGGREGATION_WORKERS &&
      owners.every(({ id }) => tabs.get(id)?.device?.canMask)
    )
  }

  get tables(): RoomTables {
    const { tabs: presenceByTab, assignment, columns } = this.coordinator.getState()
    const tableTabs = listTrainingTabs(this.room.getState().tabs, assignment).flatMap(
      ({ id, name }) => {
        const presence = presenceByTab.get(id)
        // A tab is busy while it simulates, and would be left out of the run. This tab still lists
        // its own table then, so that its screen shows it.
        const isExcluded =
          !presence?.table ||
          declinesRun(presence, modalities.tabular.userData.dataset) ||
          (presence.busy && id !== this.room.selfId)
        return isExcluded || !presence.table ? [] : [{ id, name, ...presence.table }]
      },
    )
    const hasChosenLabel =
      columns && tableTabs.some(({ outline }) => createNameLookup(outline.columns)(columns.label))
    const label = tableTabs
      .map(({ outline }) => guessLabelColumn(outline))
      .find((name) => name !== null)
    const guessedChoice = label ? { label } : null
    const choice = hasChosenLabel ? columns : guessedChoice
    const match = choice && matchTables(tableTabs, choice)
    const members = match?.members.map((position) => tableTabs[position]) ?? []
    return { tabs: tableTabs, choice, match, canMask: this.canAllMask(members) }
  }

  /** Agrees with the other tabs on the layout for a run. @throws RunRefused, LabError `dataset` */
  agreeOnLayout(
    config: Pick<RunConfig, 'privacy'>,
    targetEpsilon = this.proposeEpsilon(),
  ): Promise<AgreedLayout> {
    return this.withAgreedLayout(chooseRho(config, targetEpsilon), (agreed) => agreed)
  }

  private proposeEpsilon(): number | undefined {
    return proposeForRoom({ room: this.room, coordinator: this.coordinator }, 'table').targetEpsilon
  }

  /**
   * Agrees on the layout, and resolves with the same settings as a simulation of these tables would
   * get. They have differential privacy if an owner's terms ask for it.
   * @throws RunRefused, LabError `dataset`, ConfigError
   */
  async configure(
    choices: object,
    givenOptions: ResolveOptions = {},
  ): ReturnType<typeof configureUserDataRun> {
    const targetEpsilon = this.proposeEpsilon()
    const settings = addDifferentialPrivacy(parseChoices(choices), targetEpsilon)
    const options = { targetEpsilon, ...givenOptions }
    const { match, canMask } = this.tables
    const rho = chooseRho(resolvePrivacy(settings, options), options.targetEpsilon)
    return this.withAgreedLayout(rho, async ({ layout, notes }, requestHash) => {
      const facts = {
        modality: 'tabular',
        layout,
        ownerCount: match?.members.length ?? 0,
        canMask,
      } as const
      const run = await configureUserDataRun(facts, settings, options, ({ table, seed }) =>
        this.request<bigint[]>({ about: requestHash, validation: { table, seed } }),
      )
      return { ...run, notes: [...notes, ...run.notes] }
    })
  }

  private async withAgreedLayout<Result>(
    rho: number | undefined,
    continueWith: (agreed: AgreedLayout, requestHash: string) => Result | Promise<Result>,
  ): Promise<Result> {
    const { selfId } = this.room
    const { selection, about: requestHash, problem } = this.deriveRequest(selfId)
    if (!selection)
      throw new RunRefused(
        problem ??
          'To train, a tab needs a table with something to predict. Add one under “Learn from a table”.',
      )
    if (this.hasRun) throw new RunRefused('A run is under way. Stop it first.')
    if (!this.canRequest(selfId))
      throw new RunRefused('The room is locked: only its host can start runs.')
    if (this.requester)
      throw new RunRefused(
        'The tabs are already agreeing on their columns. A run begins in a moment.',
      )
    try {
      const agreed = await this.request<AgreedLayout>({ about: requestHash, ...(rho && { rho }) })
      if (JSON.stringify(agreed.layout).length > MAX_JSON_CHARACTERS)
        throw new RunRefused(TOO_LONG_MESSAGE)
      return await continueWith(agreed, requestHash)
    } finally {
      this.coordinator.updateAbout({ asksSums: null })
    }
  }

  /** Resolves with what `answerRequest` returns for such a request. */
  private async request<Result>(request: Omit<SumsRequest, 'id'>): Promise<Result> {
    const id = bytesToHex(randomBytes(8))
    // Nobody should spend a budget on answers that are of no use without those of another owner.
    const objectorCount = this.countObjectors(request)
    let stopWaiting = () => {}
    try {
      return await new Promise<Result>((resolve, reject) => {
        const refuse = (reason: string) => reject(new RunRefused(reason))
        const timer = setTimeout(() => refuse(this.describeTimeout()), SUMS_TIMEOUT_MS)
        const unsubscribe = this.coordinator.subscribe(() => {
          const refusals = this.listRefusals(id)
          if (refusals.length >= Math.max(1, objectorCount)) refuse(refusals.join(' '))
          else if (this.deriveRequest(this.room.selfId, request).about !== request.about)
            refuse('A tab, a table or a column has changed meanwhile. Try again.')
          else if (this.hasRun) refuse('Another tab has started a run.')
          else if (this.round?.id === id)
            (this.round.result as Promise<Result>).then(resolve, (error) =>
              error instanceof RunRefused || (error instanceof LabError && error.kind === 'dataset')
                ? reject(error)
                : refuse(`The sums were lost: ${getErrorMessage(error)}.`),
            )
        })
        stopWaiting = () => {
          clearTimeout(timer)
          unsubscribe()
        }
        this.coordinator.updateAbout({
          asksSums: { id, ...request, ...(objectorCount > 0 && { onlyAsks: true }) },
        })
      })
    } finally {
      stopWaiting()
    }
  }

  /** Counts the owners who will decline a request, going by the terms that they have published. */
  private countObjectors(request: Pick<SumsRequest, 'rho' | 'images'>): number {
    const { tabs } = this.coordinator.getState()
    const derivedRequest = this.deriveRequest(this.room.selfId, request)
    const release = this.describeRelease(request, derivedRequest)
    return derivedRequest.owners.filter(({ id }) => {
      const about = id === this.room.selfId ? this.coordinator.terms.getState() : tabs.get(id)
      return about && findBreach(readTerms(about, getDataKind(request)), release)
    }).length
  }

  private listRefusals(requestId: string): string[] {
    const { tabs } = this.coordinator.getState()
    return this.room.getState().tabs.flatMap(({ id, name }) => {
      const declined = tabs.get(id)?.declined
      return declined?.requestId === requestId
        ? `${name} has declined, because ${declined.reason}.`
        : []
    })
  }

  /** The layout becomes part of the run's settings, which every tab of the room gets. */
  private describeRelease(
    { rho = Number.POSITIVE_INFINITY }: Pick<SumsRequest, 'rho'>,
    { owners, canMask }: ReturnType<TableSums['deriveRequest']>,
  ): Release {
    const { terms } = this.coordinator
    return {
      reachesOtherDevices: terms.hasOtherDevicesInRoom,
      devices: terms.listDevicesInRoom(),
      maskedDevices: canMask ? terms.devices.count(owners.map(({ id }) => id)) : 0,
      rho,
    }
  }

  /**
   * The tab that requests sums. If several do at once, the first one proceeds, and the requests of
   * the others are refused once its run starts.
   */
  get requester(): PeerId | undefined {
    return [...this.coordinator.getState().tabs].find(
      ([id, { asksSums }]) => asksSums && this.canRequest(id),
    )?.[0]
  }

  private canRequest(id: PeerId): boolean {
    const { locked, isInterimHost, hostId } = this.room.getState()
    return !locked || (id === hostId && !isInterimHost)
  }

  private get hasRun(): boolean {
    const { run } = readRoomPlan(this.room.getState())
    return run !== null && isActive(run)
  }

  /**
   * Returns the only request that a tab may make: the sums of all tables, in the columns that the
   * room has chosen. A requester without a table contributes zeros.
   */
  private deriveRequest(requester: PeerId, { images }: Pick<SumsRequest, 'images'> = {}) {
    const { tabs, choice, match } = images ? { tabs: [], choice: null, match: null } : this.tables
    const owners = images
      ? this.listImageOwners()
      : (match?.members.map((position) => tabs[position]) ?? [])
    const members = [...new Set([...owners.map(({ id }) => id), requester])]
    const { selection = null, problem = null } = match ?? {}
    const canMask = this.canAllMask(owners)
    const requestHash = bytesToHex(
      sha256(new TextEncoder().encode(JSON.stringify([members, choice, selection, canMask]))),
    )
    return { owners, members, choice, selection, problem, canMask, about: requestHash }
  }

  /** Starts or ends this tab's part in a round when the room's state changes. */
  private syncWithRoom(): void {
    const { requester, hasRun } = this
    const request =
      requester && !hasRun ? this.coordinator.getState().tabs.get(requester)?.asksSums : null
    if (this.round && this.round.id !== request?.id) {
      this.round.channel.close()
      this.round = null
      // Partners are the tabs to which this one keeps channels open. If a run has started, the run
      // has set its own partners by now.
      if (!hasRun && !request) this.room.setPartners([])
    }
    if (requester && request && !this.round && request.id !== this.reviewedRequestId) {
      const derivedRequest = this.deriveRequest(requester, request)
      if (
        derivedRequest.about === request.about &&
        derivedRequest.members.includes(this.room.selfId)
      )
        this.beginRound(request, derivedRequest)
    }
    this.round?.channel.flush()
  }

  /** This is the only place where this tab's data is used for a request. */
  private beginRound(
    request: SumsRequest,
    derivedRequest: ReturnType<TableSums['deriveRequest']>,
  ): void {
    const { owners, members, choice, selection, canMask } = derivedRequest
    const { room } = this
    const { terms } = this.coordinator
    const isOwner = owners.some(({ id }) => id === room.selfId)
    const table = isOwner ? this.table : null
    const hasColumns = choice && selection && (table || !isOwner)
    if (!request.images && !hasColumns) return
    const kind = getDataKind(request)
    this.reviewedRequestId = request.id
    const release = this.describeRelease(request, derivedRequest)
    const isDeclined = isOwner && terms.admit(kind, release, request.id) !== null
    if (isDeclined || request.onlyAsks) return
    if (isOwner) terms.spend(kind, terms.findCost(kind, release))
    const channel = new TableRound(room, request.id, members, canMask)
    const result = hasColumns
      ? answerRequest(request, table, { channel, owners, choice, selection })
      : channel.addSums(this.sumImageMoments(isOwner))
    // Only the requester awaits the result, so on other tabs a failure would be unhandled.
    result.catch(logIgnored('data', 'adding up the tables’ statistics'))
    this.round = { id: request.id, channel, result }
    for (const [from, frames] of this.earlyFrames)
      for (const frame of frames) channel.receive(from, frame)
    this.earlyFrames.clear()
    room.setPartners(channel.partners)
  }

  private sumImageMoments(isOwner: boolean): bigint[] {
    const about = this.coordinator.getState().tabs.get(this.room.selfId)
    return isOwner && about
      ? computeMomentSums(this.sampleImages(), countExamples(about, 'pictures'))
      : computeMomentSums([], 0)
  }

  private receive(from: PeerId, frame: ArrayBuffer): void {
    this.round?.channel.receive(from, frame)
    // The frame is buffered too, because it may belong to the next request.
    if (frame.byteLength <= EARLY_FRAME_LIMITS.bytes)
      this.earlyFrames.set(
        from,
        [...(this.earlyFrames.get(from) ?? []), frame].slice(-EARLY_FRAME_LIMITS.frames),
      )
  }

  private describeTimeout(): string {
    const awaitedTabs = this.round?.channel.listAwaitedTabs() ?? []
    const names = this.room
      .getState()
      .tabs.flatMap(({ id, name }) => (awaitedTabs.includes(id) ? [name] : []))
    return `The tabs have not agreed on their columns within ${SUMS_TIMEOUT_MS / 1000} seconds${names.length > 0 ? `; this one waited for ${names.join(', ')}` : ''}. Try again.`
  }
}

const getDataKind = ({ images }: Pick<SumsRequest, 'images'>) => (images ? 'pictures' : 'table')

/** Returns the privacy cost of a run's layout; undefined if it is measured without noise. */
const chooseRho = (config: Pick<RunConfig, 'privacy'>, targetEpsilon?: number) =>
  findDifferentialPrivacy(config) ? computeStatisticsRho(targetEpsilon) : undefined

/**
 * Resolves the settings as far as possible without a layout.
 * @throws ConfigError if a protection is misspelled, which must not count as having none
 */
function resolvePrivacy(settings: object, options: ResolveOptions): Pick<RunConfig, 'privacy'> {
  const { config, issues } = tryResolveConfig(parseChoices(settings), options)
  const privacyIssues = issues.filter(
    ({ field }) =>
      isPrivacySwitch(field) || (field === 'privacy.id' && config.privacy.id === 'none'),
  )
  if (privacyIssues.length > 0) throw new ConfigError(privacyIssues)
  return config
}

/** Created on first use, because only tabs that have a table or request sums take part. */
export const getTableSums = createOncePerTab(
  ({ room, coordinator }) => new TableSums(room, coordinator),
)
