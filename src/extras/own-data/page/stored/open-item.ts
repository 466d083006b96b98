/*
 * Keeps one kind of a tab's own data in the browser's database, with its owner's terms. The item
 * outlives the tab, and a later tab can open it. Only one tab has it open at a time, and holds a Web
 * Lock on it, so that tabs do not overwrite each other.
 */

import { bytesToHex, randomBytes } from '@noble/hashes/utils.js'
import { takeLock } from '../../../../app/api/base.ts'
import { SavedItems } from '../../../../app/api/lab.ts'
import type { DataKind, StoredTerms, Tab } from '../../../../cluster/index.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { getItemKey, type OwnDataKind, setItemKey } from './item-keys.ts'
import { storedDataTexts } from './texts.ts'

const termsKinds: Record<OwnDataKind, DataKind> = {
  images: 'pictures',
  texts: 'passages',
  table: 'table',
}

/** What the screen for one kind of data provides. */
interface DataHandler<Value> {
  /** Returns the name under which the data is listed. */
  name(value: Value): string
  /** Replaces the tab's data with stored data that the user has opened, and shows it. */
  show(value: Value): unknown
  /** Removes the tab's data, because the user has deleted it from the list. */
  clear(): void
}

/** What this tab has open, by kind. */
export const openItems = new Map<OwnDataKind, Pick<OpenItem<object>, 'open'>>()

export class OpenItem<Value extends object> {
  private readonly items: SavedItems<Value & { terms?: StoredTerms }>
  private readonly terms: Tab['coordinator']['terms']
  private current: { key: string; releaseLock(): void; isListed: boolean } | null = null
  private lastWritten: { value: Value; terms?: StoredTerms } | null = null
  private openCount = 0
  /** Each step waits for the one before, so that no write goes to the wrong item. */
  private lastStep: Promise<unknown> = Promise.resolve()

  constructor(
    private readonly kind: OwnDataKind,
    tab: Tab,
    private readonly handler: DataHandler<Value>,
  ) {
    this.items = new SavedItems(kind)
    this.terms = tab.coordinator.terms
    openItems.set(kind, this)
    this.terms.subscribe(() => this.enqueue(() => this.writeChangedTerms()))
    this.items.watchList((records) => this.followDeletion(records.map(({ key }) => key)))
  }

  /**
   * Returns what this tab had before a reload. A duplicated tab starts with the key of the original,
   * which is still open, and so gets nothing.
   */
  restore(): Promise<Value | undefined> {
    const key = getItemKey(this.kind)
    return this.enqueue(async () => (key ? this.switchTo(key) : undefined)).catch(
      logIgnored('storage', 'reading own data'),
    )
  }

  /** Opens another item. What this tab had before stays stored. Rejects with a message. */
  async open(key: string): Promise<void> {
    const value = await this.enqueue(async () => {
      const opened = key === this.current?.key ? this.lastWritten?.value : await this.switchTo(key)
      if (!opened) throw new Error(storedDataTexts.inUse)
      this.openCount++
      return opened
    })
    await this.handler.show(value)
  }

  /** Stores the tab's data. Null means that there is none, and moves the item to the trash. */
  save(value: Value | null): void {
    const { openCount } = this
    this.enqueue(async () => {
      // The value belongs to the item that was open before.
      if (openCount !== this.openCount) return
      await (value ? this.write(value) : this.moveToTrash())
    }).catch(logIgnored('storage', 'storing own data'))
  }

  private enqueue<Result>(step: () => Promise<Result>): Promise<Result> {
    const result = this.lastStep.then(step)
    this.lastStep = Promise.allSettled([result])
    return result
  }

  private async switchTo(key: string): Promise<Value | undefined> {
    const releaseLock = await this.lock(key)
    const stored = releaseLock && (await this.items.get(key))
    if (!stored) return void releaseLock?.()
    this.setCurrent({ key, releaseLock, isListed: true })
    // The terms must hold before the data can train.
    if (stored.terms) this.terms.restore(termsKinds[this.kind], stored.terms)
    this.lastWritten = { value: stored, terms: stored.terms }
    return stored
  }

  private async write(value: Value): Promise<void> {
    const key = this.current?.key ?? (await this.createItem())
    const terms = this.terms.getStored(termsKinds[this.kind])
    this.lastWritten = { value, terms }
    await this.items.put(key, this.handler.name(value), { ...value, terms })
  }

  private async createItem(): Promise<string> {
    const key = bytesToHex(randomBytes(16))
    const releaseLock = (await this.lock(key)) ?? (() => {})
    this.setCurrent({ key, releaseLock, isListed: false })
    return key
  }

  private async writeChangedTerms(): Promise<void> {
    const { lastWritten } = this
    const terms = this.terms.getStored(termsKinds[this.kind])
    if (lastWritten && JSON.stringify(terms) !== JSON.stringify(lastWritten.terms))
      await this.write(lastWritten.value)
  }

  private async moveToTrash(): Promise<void> {
    const key = this.current?.key
    this.setCurrent(null)
    if (key) await this.items.moveToTrash(key)
  }

  private followDeletion(listedKeys: string[]): void {
    const { current } = this
    if (!current) return
    if (listedKeys.includes(current.key)) current.isListed = true
    else if (current.isListed) {
      this.setCurrent(null)
      this.handler.clear()
    }
  }

  private lock = (key: string) => takeLock(`tabswarm-item ${this.kind} ${key}`)

  private setCurrent(current: OpenItem<Value>['current']): void {
    this.current?.releaseLock()
    this.current = current
    this.lastWritten = null
    setItemKey(this.kind, current?.key ?? null)
  }
}
