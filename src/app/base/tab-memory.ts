import { tabStorage } from './storage.ts'

const STORAGE_KEY = 'tabswarm-page'

const readValues = (): Record<string, unknown> =>
  JSON.parse(tabStorage.getItem(STORAGE_KEY) ?? '{}')

/**
 * A small JSON value that says what this tab has on screen, so that a reload brings that back. It
 * goes with the tab, so it only refers to what people make, which is in the database. The next
 * release may read it, so a value with another shape needs another name.
 */
export class TabMemory<Value> {
  constructor(private readonly name: string) {}

  get(): Value | undefined {
    return readValues()[this.name] as Value | undefined
  }

  set(value: Value | undefined): void {
    tabStorage.setItem(STORAGE_KEY, JSON.stringify({ ...readValues(), [this.name]: value }))
  }
}
