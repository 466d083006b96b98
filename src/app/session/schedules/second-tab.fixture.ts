/* A tab of the same browser that takes no part in the run. Its user manages the list of runs. */

import type { StorageAudit } from './audit.fixture.ts'
import type { Browser } from './browser.fixture.ts'

export class SecondTab {
  private page: ReturnType<Browser['openPage']> | null = null
  private nameCount = 0

  constructor(
    private readonly browser: Browser,
    private readonly audit: StorageAudit,
    private readonly advanceTime: (durationMs: number) => Promise<unknown>,
  ) {}

  /** Returns what the user can do now, by name. */
  listActions(): Record<string, () => unknown> {
    const page = this.page ?? this.reload()
    const { runs, trash } = page.getStoredRuns()
    const run = runs?.at(0)
    const actions: Record<string, () => unknown> = { reloadSecondTab: () => this.reload() }
    if (run) {
      actions.rename = async () => {
        const name = `Name ${++this.nameCount}`
        if (await this.complete(page.renameRun(run.id, name))) this.audit.onRenamed(name)
      }
      actions.delete = async () => {
        if (await this.complete(page.moveRunToTrash(run.id))) this.audit.onDeleted(run.id)
      }
    }
    if (trash.length > 0) actions.restore = () => this.restoreAll()
    return actions
  }

  async restoreAll(): Promise<void> {
    const { page, audit } = this
    if (!page) return
    for (const { id } of page.getStoredRuns().trash)
      if (await this.complete(page.restoreRun(id))) audit.onRestored(id)
  }

  /** The user returns to this tab. Returns the names in its list of runs. */
  async listNames(): Promise<string[]> {
    this.page?.becomeVisible()
    await this.advanceTime(2_000)
    return this.page?.getStoredRuns().runs?.map(({ name }) => name) ?? []
  }

  close(): void {
    this.page?.close()
    this.page = null
  }

  private reload() {
    this.close()
    this.page = this.browser.openPage(null)
    return this.page
  }

  /** Lets time pass until a change has ended. Returns false if a full quota has refused it. */
  private async complete(change: Promise<void>): Promise<boolean> {
    let hasEnded = false
    const outcome = Promise.allSettled([change]).finally(() => {
      hasEnded = true
    })
    while (!hasEnded) await this.advanceTime(1)
    const [result] = await outcome
    if (result.status === 'rejected' && !this.browser.isQuotaFull) throw result.reason
    return result.status === 'fulfilled'
  }
}
