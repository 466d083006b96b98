/*
 * How the tabs of a room agree on their tables before a run. Each says the outline of its own to
 * all, and from these every tab works out the same columns. Whoever wants to start then asks for
 * the sums behind the scales. They are added up in one round between the tabs, under masks, so that
 * nobody learns those of a single table. A second round adds up their cross-validations, which
 * choose the model.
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
import { configure } from '../pipeline/prepare.ts'
import { noValidation, validationSums } from '../pipeline/validation.ts'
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
const TIMEOUT_MS = 30_000
/**
 * Characters of all outlines, or of a layout. Both are in the room's document, which must fit into
 * one message.
 */
const MAX_CHARACTERS = 160_000
/**
 * Frames that arrive before this tab has heard the question are kept, within these limits for each
 * sender.
 */
const EARLY = { frames: 8, bytes: 2_000_000 }

/** The tables of a room, as every tab sees them. */
export interface RoomTables {
  /** the tabs that bring one, in the order of their ranks */
  tabs: (NamedOutline & { id: PeerId })[]
  /** what somebody has chosen, or else a guess; null if there is nothing to predict */
  choice: ColumnChoice | null
  fit: TableMatch | null
  /**
   * whether sums and messages can be masked: there are enough tables, and all their browsers
   * encrypt
   */
  isMasked: boolean
}

interface Asked {
  id: string
  about: string
  /** set in the second round */
  validation?: { table: string; seed: number }
}

/** One question for sums, as far as this tab takes part in it. */
interface Summing {
  id: string
  members: PeerId[]
  close(): void
  /** Called whenever the room changes. */
  goOn(): void
  receive: ((from: PeerId, frame: ArrayBuffer) => void) | null
  /** names the tabs for which this one waits */
  missing(): PeerId[]
  sums: Promise<bigint[]>
}

export class TableSums {
  private table: Table | null = null
  private summing: Summing | null = null
  private readonly early = new Map<PeerId, ArrayBuffer[]>()

  constructor(
    private readonly room: Room,
    private readonly coordinator: RunCoordinator,
  ) {
    room.setReceiver('sums', {
      // A frame may arrive before its question, so any tab may send a short one.
      allowedBytes: (from) =>
        this.summing?.members.includes(from) ? MAX_MESSAGE_BYTES : EARLY.bytes,
      onArrival: (from, frame) => this.receive(from, frame),
    })
    coordinator.subscribe(() => this.follow())
  }

  /** Says which table this tab brings. @throws RunRefused if the room cannot take its outline */
  bring(table: Table | null): void {
    const outline = table && getTableOutline(table)
    const others = [...this.coordinator.getState().tabs].flatMap(([id, about]) =>
      id === this.room.selfId ? [] : (about.table ?? []),
    )
    const isTooLong = outline !== null && JSON.stringify([outline, others]).length > MAX_CHARACTERS
    this.table = isTooLong ? null : table
    this.coordinator.updateAbout({
      table:
        outline && !isTooLong ? { outline, canMask: globalThis.crypto.subtle !== undefined } : null,
    })
    if (isTooLong) throw new RunRefused(tooLong)
  }

  get tables(): RoomTables {
    const { tabs: abouts, assignment, columns } = this.coordinator.getState()
    const here = listTrainingTabs(this.room.getState().tabs, assignment).flatMap(({ id, name }) => {
      const about = abouts.get(id)
      // A tab that simulates would be left out of the run, but its own screen still shows its
      // table.
      const isAway =
        !about?.table ||
        declinesRun(about, modalities.tabular.user.dataset) ||
        (about.busy && id !== this.room.selfId)
      return isAway || !about.table ? [] : [{ id, name, ...about.table }]
    })
    const isKnown =
      columns && here.some(({ outline }) => createNameLookup(outline.columns)(columns.label))
    const label = here.map(({ outline }) => guessLabelColumn(outline)).find((name) => name !== null)
    const choice = isKnown ? columns : label ? { label } : null
    const fit = choice && matchTables(here, choice)
    const members = fit?.members.map((position) => here[position]) ?? []
    const isMasked =
      members.length >= MIN_SECURE_AGGREGATION_WORKERS && members.every(({ canMask }) => canMask)
    return { tabs: here.map(({ canMask: _, ...tab }) => tab), choice, fit, isMasked }
  }

  /** Agrees with the other tabs on the layout for a run. @throws RunRefused, LabError `dataset` */
  agree(): Promise<TableLayout> {
    return this.agreeing((layout) => layout)
  }

  /**
   * Does the same, and resolves with the settings that `prepare` would give these tables in one
   * place.
   * @throws also ConfigError
   */
  configure(chosen: object, options?: ResolveOptions): ReturnType<typeof configure> {
    const { tabs, fit, isMasked } = this.tables
    const rows = fit?.members.map((position) => tabs[position].outline.rows) ?? []
    return this.agreeing((layout, about) => {
      const facts = {
        modality: 'tabular',
        layout,
        ownerCount: rows.length,
        minRows: Math.min(...rows),
        canMask: isMasked,
      } as const
      return configure(facts, chosen, options, ({ table, seed }) =>
        this.ask({ about, validation: { table, seed } }),
      )
    })
  }

  private async agreeing<Result>(
    use: (layout: TableLayout, about: string) => Result | Promise<Result>,
  ): Promise<Result> {
    const { selfId } = this.room
    const { wanted, about, problem } = this.question(selfId)
    if (!wanted)
      throw new RunRefused(
        problem ??
          'To train, a tab needs a table with something to predict. Add one under “Learn from a table”.',
      )
    if (this.hasRun) throw new RunRefused('A run is under way. Stop it first.')
    if (!this.mayAsk(selfId))
      throw new RunRefused('The room is locked: only its host can start runs.')
    if (this.asker)
      throw new RunRefused(
        'The tabs are already agreeing on their columns. A run begins in a moment.',
      )
    try {
      const layout = buildTableLayout(wanted, await this.ask({ about }))
      if (JSON.stringify(layout).length > MAX_CHARACTERS) throw new RunRefused(tooLong)
      return await use(layout, about)
    } finally {
      this.coordinator.updateAbout({ asksSums: null })
    }
  }

  private async ask(asked: Omit<Asked, 'id'>): Promise<bigint[]> {
    const id = bytesToHex(randomBytes(8))
    let stop = () => {}
    try {
      return await new Promise<bigint[]>((resolve, reject) => {
        const refuse = (why: string) => reject(new RunRefused(why))
        const timer = setTimeout(() => refuse(this.whyLate()), TIMEOUT_MS)
        const unsubscribe = this.coordinator.subscribe(() => {
          if (this.question(this.room.selfId).about !== asked.about)
            refuse('A tab, a table or a column has changed meanwhile. Try again.')
          else if (this.hasRun) refuse('Another tab has started a run.')
          else if (this.summing?.id === id)
            this.summing.sums.then(resolve, (error) =>
              refuse(`The sums were lost: ${getErrorMessage(error)}.`),
            )
        })
        stop = () => {
          clearTimeout(timer)
          unsubscribe()
        }
        this.coordinator.updateAbout({ asksSums: { id, ...asked } })
      })
    } finally {
      stop()
    }
  }

  /**
   * The tab that asks for sums. If several do at once, the first one goes on, and its run ends the
   * others' wait.
   */
  get asker(): PeerId | undefined {
    return [...this.coordinator.getState().tabs].find(
      ([id, { asksSums }]) => asksSums && this.mayAsk(id),
    )?.[0]
  }

  private mayAsk(id: PeerId): boolean {
    const { locked, isInterimHost: standsIn, hostId } = this.room.getState()
    return !locked || (id === hostId && !standsIn)
  }

  private get hasRun(): boolean {
    const { run } = readRoomPlan(this.room.getState())
    return run !== null && isActive(run)
  }

  /**
   * What a tab may ask for: only the sums of all tables, in the columns that the room has chosen.
   * One without a table adds zeros.
   */
  private question(asker: PeerId) {
    const { tabs, fit, isMasked } = this.tables
    const owners = fit?.members.map((position) => tabs[position].id) ?? []
    const members = [...new Set([...owners, asker])]
    const { wanted = null, problem = null } = fit ?? {}
    const about = bytesToHex(
      sha256(new TextEncoder().encode(JSON.stringify([members, wanted, isMasked]))),
    )
    return { owners, members, wanted, problem, isMasked, about }
  }

  private follow(): void {
    const { asker, hasRun } = this
    const asked = asker && !hasRun ? this.coordinator.getState().tabs.get(asker)?.asksSums : null
    if (this.summing && this.summing.id !== asked?.id) {
      this.summing.close()
      this.summing = null
      // A run has chosen its own partners by now.
      if (!hasRun && !asked) this.room.setPartners([])
    }
    if (asker && asked && !this.summing) {
      const question = this.question(asker)
      if (question.about === asked.about && question.members.includes(this.room.selfId))
        this.begin(asked, question)
    }
    this.summing?.goOn()
  }

  private begin(
    { id, validation }: Asked,
    { owners, members, wanted, isMasked }: ReturnType<TableSums['question']>,
  ): void {
    const { room, table } = this
    const self = room.selfId
    if (!wanted || (owners.includes(self) && !table)) return
    const own =
      table && owners.includes(self) ? table : { name: '', rows: 0, columns: [], notes: [] }
    const part = validation
      ? validated(own, validation, owners.indexOf(self))
      : computeTableSums(own, wanted)
    const partners = listGatherPartners(members.indexOf(self), members.length).map(
      (rank) => members[rank],
    )
    let receive: Summing['receive'] = null
    const outboxes = new Map(
      partners.map((partner) => [partner, { frames: [] as ArrayBuffer[], sent: 0 }]),
    )
    // Frames may be lost with their channel, so a new channel gets all of them again. The exchange
    // drops those that it has had.
    const goOn = () => {
      for (const [partner, outbox] of outboxes) {
        if (!room.isConnectedTo([partner])) outbox.sent = 0
        while (room.isConnectedTo([partner]) && outbox.sent < outbox.frames.length)
          room.sendData(partner, 'sums', outbox.frames[outbox.sent++])
      }
    }
    const exchange = new Exchange({
      run: id,
      self,
      roster: { number: 1, members },
      transport: {
        send(to, frame) {
          outboxes.get(to)?.frames.push(frame)
          goOn()
        },
        onMessage(handler) {
          receive = handler
        },
      },
      secureAggregation: isMasked,
      mixing: () => [],
      rosterChanged: (number) => new RosterChanged(number),
    })
    const sums = Promise.resolve(part).then(async (own) => {
      const values = splitSumsIntoLimbs(own)
      await exchange.average([{ kind: 'evaluation', values }])
      return recoverSumsFromLimbs(values, members.length)
    })
    // Only the tab that asks waits for them.
    sums.catch(logIgnored('data', 'adding up the tables’ statistics'))
    const missing = () => [
      ...partners.filter((partner) => !room.isConnectedTo([partner])),
      ...exchange.waitingFor(),
    ]
    this.summing = { id, members, receive, goOn, missing, sums, close: () => exchange.close() }
    for (const [from, frames] of this.early)
      for (const frame of frames) this.summing.receive?.(from, frame)
    this.early.clear()
    room.setPartners(partners)
  }

  private receive(from: PeerId, frame: ArrayBuffer): void {
    this.summing?.receive?.(from, frame)
    // It may also belong to the next question.
    if (frame.byteLength <= EARLY.bytes)
      this.early.set(from, [...(this.early.get(from) ?? []), frame].slice(-EARLY.frames))
  }

  private whyLate(): string {
    const missing = this.summing?.missing() ?? []
    const names = this.room
      .getState()
      .tabs.flatMap(({ id, name }) => (missing.includes(id) ? [name] : []))
    return `The tabs have not agreed on their columns within ${TIMEOUT_MS / 1000} seconds${names.length > 0 ? `; this one waited for ${names.join(', ')}` : ''}. Try again.`
  }
}

async function validated(
  own: Table,
  { table, seed }: NonNullable<Asked['validation']>,
  rank: number,
): Promise<bigint[]> {
  const layout = parseTableLayout(table)
  if (
    !layout ||
    !shouldCrossValidate(layout) ||
    !isCompatibleWithLayout(getTableOutline(own), layout)
  )
    return noValidation()
  return validationSums(
    encodeTable(own, layout),
    parseRunConfig({ ...buildTableRecipe(layout, 1), seed }),
    rank,
  )
}

const tooLong = `The names of the columns and categories in this room are too long; allowed: ${MAX_CHARACTERS.toLocaleString('en-US')} characters of all tables together. Remove columns from the files.`

/**
 * Only tabs that bring a table or ask for sums take part, so it is made when it is first needed.
 */
export const tableSumsOf = createOncePerTab(
  ({ room, coordinator }) => new TableSums(room, coordinator),
)
