/*
 * How the tabs of a room agree on a layout (the columns with their scales and categories) before a
 * run on tables. Each tab publishes the outline of its table (column names and kinds, but no
 * cells), and from these every tab derives the same columns. The tab that starts the run then
 * requests the sums from which the scales follow. The tabs add them up in one round of secure
 * aggregation, so that nobody learns the sums of a single table. A second round adds up their
 * cross-validation results, which choose the model.
 */

import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import {
  createOncePerTab,
  declinesRun,
  isActive,
  listTrainingTabs,
  type RunCoordinator,
  RunRefused,
  readRoomPlan,
} from '../../../cluster/index.ts'
import {
  buildTableRecipe,
  getErrorMessage,
  logIgnored,
  MIN_SECURE_AGGREGATION_WORKERS,
  modalities,
  parseRunConfig,
  parseTableLayout,
  type ResolveOptions,
  RosterChanged,
  shouldCrossValidate,
  type TableLayout,
} from '../../../engine/index.ts'
import {
  Exchange,
  listGatherPartners,
  MAX_MESSAGE_BYTES,
  type PeerId,
  type Room,
} from '../../../p2p/index.ts'
import { configureUserDataRun } from '../pipeline/prepare.ts'
import { computeValidationSums, createEmptyValidationSums } from '../pipeline/validation.ts'
import { encodeTable } from '../tables/encode.ts'
import {
  type ColumnChoice,
  guessLabelColumn,
  isCompatibleWithLayout,
  matchTables,
  type NamedOutline,
  type TableMatch,
} from '../tables/match-tables.ts'
import { getTableOutline } from '../tables/outline.ts'
import {
  buildTableLayout,
  computeTableSums,
  recoverSumsFromLimbs,
  splitSumsIntoLimbs,
} from '../tables/sums.ts'
import { createNameLookup, type Table } from '../tables/table.ts'

/** Long enough to open channels over a slow network. */
const SUMS_TIMEOUT_MS = 30_000
/**
 * Limits the JSON of all outlines together, and that of a layout. Both are in the room's shared
 * state, which must fit into one message.
 */
const MAX_JSON_CHARACTERS = 160_000
/**
 * Frames that arrive before this tab has seen the request are buffered, within these limits for
 * each sender.
 */
const EARLY_FRAME_LIMITS = { frames: 8, bytes: 2_000_000 }

/** The tables of a room, as every tab sees them. */
export interface RoomTables {
  /** the tabs that have a table, in the order of their ranks */
  tabs: (NamedOutline & { id: PeerId })[]
  /** what somebody has chosen, or else a guess; null if there is nothing to predict */
  choice: ColumnChoice | null
  /** which tables have the chosen columns; its `members` are positions in `tabs` */
  match: TableMatch | null
  /**
   * whether secure aggregation is possible: there are enough tables, and all browsers have Web
   * Crypto
   */
  isMasked: boolean
}

interface SumsRequest {
  id: string
  /** a hash of the participants and the columns, by which tabs check that they mean the same sums */
  about: string
  /** set in the second round; `table` is the layout as JSON */
  validation?: { table: string; seed: number }
}

/** This tab's part in one round of adding up sums. */
interface SumsRound {
  id: string
  members: PeerId[]
  close(): void
  /** Sends the pending frames. It is called whenever the room changes. */
  flush(): void
  receive: ((from: PeerId, frame: ArrayBuffer) => void) | null
  /** Returns the tabs for which this one waits. */
  listAwaitedTabs(): PeerId[]
  sums: Promise<bigint[]>
}

export class TableSums {
  private table: Table | null = null
  private round: SumsRound | null = null
  private readonly earlyFrames = new Map<PeerId, ArrayBuffer[]>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('sums', {
      // A frame may arrive before its request, so any tab may send a short one.
      allowedBytes: (from) =>
        this.round?.members.includes(from) ? MAX_MESSAGE_BYTES : EARLY_FRAME_LIMITS.bytes,
      onArrival: (from, frame) => this.receive(from, frame),
    })
    coordinator.subscribe(() => this.syncWithRoom())
  }

  /**
   * Sets this tab's table, and publishes its outline.
   * @throws RunRefused if the outline is too large for the room
   */
  setTable(table: Table | null): void {
    const outline = table && getTableOutline(table)
    const otherTables = [...this.coordinator.getState().tabs].flatMap(([id, presence]) =>
      id === this.room.selfId ? [] : (presence.table ?? []),
    )
    const isTooLong =
      outline !== null && JSON.stringify([outline, otherTables]).length > MAX_JSON_CHARACTERS
    this.table = isTooLong ? null : table
    this.coordinator.updateAbout({
      table:
        outline && !isTooLong ? { outline, canMask: globalThis.crypto.subtle !== undefined } : null,
    })
    if (isTooLong) throw new RunRefused(TOO_LONG_MESSAGE)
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
    const isMasked =
      members.length >= MIN_SECURE_AGGREGATION_WORKERS && members.every(({ canMask }) => canMask)
    return { tabs: tableTabs.map(({ canMask: _, ...tab }) => tab), choice, match, isMasked }
  }

  /** Agrees with the other tabs on the layout for a run. @throws RunRefused, LabError `dataset` */
  agreeOnLayout(): Promise<TableLayout> {
    return this.withAgreedLayout((layout) => layout)
  }

  /**
   * Agrees on the layout, and resolves with the same settings as a simulation of these tables would
   * get.
   * @throws RunRefused, LabError `dataset`, ConfigError
   */
  configure(settings: object, options?: ResolveOptions): ReturnType<typeof configureUserDataRun> {
    const { tabs, match, isMasked } = this.tables
    const rowCounts = match?.members.map((position) => tabs[position].outline.rows) ?? []
    return this.withAgreedLayout((layout, requestHash) => {
      const facts = {
        modality: 'tabular',
        layout,
        ownerCount: rowCounts.length,
        minRows: Math.min(...rowCounts),
        canMask: isMasked,
      } as const
      return configureUserDataRun(facts, settings, options, ({ table, seed }) =>
        this.requestSums({ about: requestHash, validation: { table, seed } }),
      )
    })
  }

  private async withAgreedLayout<Result>(
    continueWith: (layout: TableLayout, requestHash: string) => Result | Promise<Result>,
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
      const layout = buildTableLayout(selection, await this.requestSums({ about: requestHash }))
      if (JSON.stringify(layout).length > MAX_JSON_CHARACTERS)
        throw new RunRefused(TOO_LONG_MESSAGE)
      return await continueWith(layout, requestHash)
    } finally {
      this.coordinator.updateAbout({ asksSums: null })
    }
  }

  private async requestSums(request: Omit<SumsRequest, 'id'>): Promise<bigint[]> {
    const id = bytesToHex(randomBytes(8))
    let stopWaiting = () => {}
    try {
      return await new Promise<bigint[]>((resolve, reject) => {
        const refuse = (reason: string) => reject(new RunRefused(reason))
        const timer = setTimeout(() => refuse(this.describeTimeout()), SUMS_TIMEOUT_MS)
        const unsubscribe = this.coordinator.subscribe(() => {
          if (this.deriveRequest(this.room.selfId).about !== request.about)
            refuse('A tab, a table or a column has changed meanwhile. Try again.')
          else if (this.hasRun) refuse('Another tab has started a run.')
          else if (this.round?.id === id)
            this.round.sums.then(resolve, (error) =>
              refuse(`The sums were lost: ${getErrorMessage(error)}.`),
            )
        })
        stopWaiting = () => {
          clearTimeout(timer)
          unsubscribe()
        }
        this.coordinator.updateAbout({ asksSums: { id, ...request } })
      })
    } finally {
      stopWaiting()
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
  private deriveRequest(requester: PeerId) {
    const { tabs, match, isMasked } = this.tables
    const owners = match?.members.map((position) => tabs[position].id) ?? []
    const members = [...new Set([...owners, requester])]
    const { selection = null, problem = null } = match ?? {}
    const requestHash = bytesToHex(
      sha256(new TextEncoder().encode(JSON.stringify([members, selection, isMasked]))),
    )
    return { owners, members, selection, problem, isMasked, about: requestHash }
  }

  /** Starts or ends this tab's part in a round when the room's state changes. */
  private syncWithRoom(): void {
    const { requester, hasRun } = this
    const request =
      requester && !hasRun ? this.coordinator.getState().tabs.get(requester)?.asksSums : null
    if (this.round && this.round.id !== request?.id) {
      this.round.close()
      this.round = null
      // Partners are the tabs to which this one keeps channels open. If a run has started, the run
      // has set its own partners by now.
      if (!hasRun && !request) this.room.setPartners([])
    }
    if (requester && request && !this.round) {
      const derivedRequest = this.deriveRequest(requester)
      if (
        derivedRequest.about === request.about &&
        derivedRequest.members.includes(this.room.selfId)
      )
        this.beginRound(request, derivedRequest)
    }
    this.round?.flush()
  }

  private beginRound(
    { id, validation }: SumsRequest,
    { owners, members, selection, isMasked }: ReturnType<TableSums['deriveRequest']>,
  ): void {
    const { room, table } = this
    const selfId = room.selfId
    if (!selection || (owners.includes(selfId) && !table)) return
    const ownTable =
      table && owners.includes(selfId) ? table : { name: '', rows: 0, columns: [], notes: [] }
    const contribution = validation
      ? crossValidateOwnTable(ownTable, validation, owners.indexOf(selfId))
      : computeTableSums(ownTable, selection)
    const partners = listGatherPartners(members.indexOf(selfId), members.length).map(
      (rank) => members[rank],
    )
    let receive: SumsRound['receive'] = null
    const outboxes = new Map(
      partners.map((partner) => [partner, { frames: [] as ArrayBuffer[], sent: 0 }]),
    )
    // Frames may be lost when a channel closes, so a new channel gets all of them again. The
    // receiver drops duplicates.
    const flush = () => {
      for (const [partner, outbox] of outboxes) {
        if (!room.isConnectedTo([partner])) outbox.sent = 0
        while (room.isConnectedTo([partner]) && outbox.sent < outbox.frames.length)
          room.sendData(partner, 'sums', outbox.frames[outbox.sent++])
      }
    }
    const exchange = new Exchange({
      run: id,
      self: selfId,
      roster: { number: 1, members },
      transport: {
        send(to, frame) {
          outboxes.get(to)?.frames.push(frame)
          flush()
        },
        onMessage(handler) {
          receive = handler
        },
      },
      secureAggregation: isMasked,
      mixing: () => [],
      createRosterChangedError: (number) => new RosterChanged(number),
    })
    const sums = Promise.resolve(contribution).then(async (ownSums) => {
      // The exchange averages floats, so each large integer is split into small pieces (limbs).
      const values = splitSumsIntoLimbs(ownSums)
      await exchange.average([{ kind: 'evaluation', values }])
      return recoverSumsFromLimbs(values, members.length)
    })
    // Only the requester awaits the sums, so on other tabs a failure would be unhandled.
    sums.catch(logIgnored('data', 'adding up the tables’ statistics'))
    const listAwaitedTabs = () => [
      ...partners.filter((partner) => !room.isConnectedTo([partner])),
      ...exchange.waitingFor(),
    ]
    this.round = {
      id,
      members,
      receive,
      flush,
      listAwaitedTabs,
      sums,
      close: () => exchange.close(),
    }
    for (const [from, frames] of this.earlyFrames)
      for (const frame of frames) this.round.receive?.(from, frame)
    this.earlyFrames.clear()
    room.setPartners(partners)
  }

  private receive(from: PeerId, frame: ArrayBuffer): void {
    this.round?.receive?.(from, frame)
    // The frame is buffered too, because it may belong to the next request.
    if (frame.byteLength <= EARLY_FRAME_LIMITS.bytes)
      this.earlyFrames.set(
        from,
        [...(this.earlyFrames.get(from) ?? []), frame].slice(-EARLY_FRAME_LIMITS.frames),
      )
  }

  private describeTimeout(): string {
    const awaitedTabs = this.round?.listAwaitedTabs() ?? []
    const names = this.room
      .getState()
      .tabs.flatMap(({ id, name }) => (awaitedTabs.includes(id) ? [name] : []))
    return `The tabs have not agreed on their columns within ${SUMS_TIMEOUT_MS / 1000} seconds${names.length > 0 ? `; this one waited for ${names.join(', ')}` : ''}. Try again.`
  }
}

async function crossValidateOwnTable(
  ownTable: Table,
  { table: layoutJson, seed }: NonNullable<SumsRequest['validation']>,
  rank: number,
): Promise<bigint[]> {
  const layout = parseTableLayout(layoutJson)
  if (
    !layout ||
    !shouldCrossValidate(layout) ||
    !isCompatibleWithLayout(getTableOutline(ownTable), layout)
  )
    return createEmptyValidationSums()
  return computeValidationSums(
    encodeTable(ownTable, layout),
    parseRunConfig({ ...buildTableRecipe(layout, 1), seed }),
    rank,
  )
}

const TOO_LONG_MESSAGE = `The names of the columns and categories in this room are too long; allowed: ${MAX_JSON_CHARACTERS.toLocaleString('en-US')} characters of all tables together. Remove columns from the files.`

/** Created on first use, because only tabs that have a table or request sums take part. */
export const getTableSums = createOncePerTab(
  ({ room, coordinator }) => new TableSums(room, coordinator),
)
