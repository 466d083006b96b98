/*
 * Helpers that guard the use of IndexedDB against browsers that hang, or close the connection.
 */

import type { IDBPDatabase } from 'idb'

/** This time is enough for reading or writing a small value. */
const DEFAULT_TIMEOUT_MS = 1_000
const TIMEOUT_SLICES = 10

/**
 * Waits for a request to the browser's storage, which may never answer. Rejects after the timeout,
 * but does not cancel the request.
 */
export function withStorageTimeout<T>(
  request: Promise<T>,
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<T> {
  const rejectAfterTimeout = async () => {
    // The timeout is made of several short timers. On a busy thread, a single timer could fire
    // before the event of an answer that arrived long ago is handled.
    for (let slice = 0; slice < TIMEOUT_SLICES; slice++)
      await new Promise((resolve) => setTimeout(resolve, timeoutMs / TIMEOUT_SLICES))
    throw new Error('the browser’s storage does not answer')
  }
  return Promise.race([request, rejectAfterTimeout()])
}

/**
 * Aborts all open transactions when the page enters the back/forward cache. WebKit freezes such
 * pages in the middle of a transaction, which then blocks the database for all later pages. The
 * writes of an aborted transaction are rolled back.
 */
export function abortTransactionsOnPageHide(): void {
  const openTransactions = new Set<IDBTransaction>()
  const { transaction: beginTransaction } = IDBDatabase.prototype
  // Patching the prototype covers every database of the page, whoever opens it.
  IDBDatabase.prototype.transaction = function (stores, mode, options) {
    const newTransaction = beginTransaction.call(this, stores as string[], mode, options)
    openTransactions.add(newTransaction)
    for (const eventName of ['complete', 'abort'])
      newTransaction.addEventListener(eventName, () => openTransactions.delete(newTransaction))
    return newTransaction
  }
  window.addEventListener('pagehide', ({ persisted }) => {
    if (!persisted) return
    for (const transaction of openTransactions)
      try {
        transaction.abort()
      } catch {
        // The transaction has already ended, but its event has not fired yet.
      }
  })
}

/**
 * Returns a getter for the connection to an IndexedDB database, which is opened on first use.
 * Browsers close the connection when site data is deleted, and some do after the page was in the
 * background. The next call then opens a new one.
 * @param open opens the database, and must pass `onTerminated` to the library idb as its
 * `terminated` option
 */
export function createLazyConnection<Tables>(
  open: (onTerminated: () => void) => Promise<IDBPDatabase<Tables>>,
): () => Promise<IDBPDatabase<Tables>> {
  let connection: Promise<IDBPDatabase<Tables>> | null = null
  const forgetConnection = () => {
    connection = null
  }
  return () => {
    if (connection) return connection
    connection = open(forgetConnection)
    connection.catch(forgetConnection)
    return connection
  }
}
