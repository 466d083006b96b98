import type { IDBPDatabase } from 'idb'

/** Nobody waits longer than this for something small. */
const PATIENCE_MS = 1_000
const TIMERS = 10

/**
 * Waits for an answer of the browser's storage, but not for long: it may never come. Rejects then,
 * and what was asked for still happens.
 */
export function answered<T>(answer: Promise<T>, patienceMs = PATIENCE_MS): Promise<T> {
  const late = async () => {
    // On a busy thread, a single timer could end before an answer that has been there for long gets
    // its turn.
    for (let timer = 0; timer < TIMERS; timer++)
      await new Promise((next) => setTimeout(next, patienceMs / TIMERS))
    throw new Error('the browser’s storage does not answer')
  }
  return Promise.race([answer, late()])
}

/**
 * Ends all transactions when the browser keeps this page for going back. WebKit stops such pages in
 * the middle of a transaction, which then blocks the database for all later pages. Nothing that an
 * ended transaction has written counts.
 */
export function endTransactionsWithPage(): void {
  const underWay = new Set<IDBTransaction>()
  const { transaction: begin } = IDBDatabase.prototype
  // All databases of the page come by here, whoever opens them.
  IDBDatabase.prototype.transaction = function (stores, mode, options) {
    const begun = begin.call(this, stores as string[], mode, options)
    underWay.add(begun)
    for (const end of ['complete', 'abort'])
      begun.addEventListener(end, () => underWay.delete(begun))
    return begun
  }
  window.addEventListener('pagehide', ({ persisted }) => {
    if (!persisted) return
    for (const transaction of underWay)
      try {
        transaction.abort()
      } catch {
        // It has ended already, and its event is on the way.
      }
  })
}

/**
 * Waits for a transaction and its requests. If it is aborted, its own error says why, and those of
 * the requests only that it was.
 */
export async function completed(
  { done }: { done: Promise<void> },
  requests: Promise<unknown>[],
): Promise<void> {
  const results = await Promise.allSettled([done, ...requests])
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

/**
 * Returns a function for the connection to a database of IndexedDB, which is opened when it is
 * first needed. Browsers close it when site data is deleted, and some when the page was in the
 * background. The next call then opens a new one.
 * @param open passes its argument on to idb as `terminated`
 */
export function reopened<Tables>(
  open: (onTerminated: () => void) => Promise<IDBPDatabase<Tables>>,
): () => Promise<IDBPDatabase<Tables>> {
  let opened: Promise<IDBPDatabase<Tables>> | null = null
  const forget = () => {
    opened = null
  }
  return () => {
    if (opened) return opened
    opened = open(forget)
    opened.catch(forget)
    return opened
  }
}
