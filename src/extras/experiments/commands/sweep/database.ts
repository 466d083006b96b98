/*
 * The PostgreSQL database that holds a sweep's queue: embedded in this process (PGlite), or on a
 * server that several machines share.
 */

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { withBackoff } from '../../../../cluster/index.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { copyEmptyDatabase, forgetEmptyDatabase } from './empty-database.ts'

/**
 * Executes one SQL statement with bound values, or several statements without values. Resolves with
 * the rows of the last statement.
 */
// biome-ignore lint/suspicious/noExplicitAny: the type of a row depends on the statement
export type Query = <Row = any>(text: string, values?: unknown[]) => Promise<Row[]>

/** PostgreSQL, on a server or inside this process. */
export interface Database {
  query: Query
  /**
   * Executes all statements of `work`, or none. `work` is called again if the connection is lost.
   */
  transaction<Result>(work: (query: Query) => Promise<Result>): Promise<Result>
  close(): Promise<void>
}

/** The queue of a sweep cannot be used; the message says what to do. */
export class QueueError extends Error {
  readonly kind = 'queue'
}

/**
 * Opens PostgreSQL as WebAssembly, with its files in a folder.
 * @throws QueueError if the folder cannot be written
 */
export async function openEmbedded(folder: string): Promise<Database> {
  const { PGlite } = await import('@electric-sql/pglite')
  if (!existsSync(folder)) await copyEmptyDatabase(folder)
  // A damaged database is replaced. It only contains the queue, which is filled again; results are
  // in other files.
  const database = await PGlite.create(folder).catch(async () => {
    await rm(folder, { recursive: true, force: true })
    await forgetEmptyDatabase()
    return PGlite.create(folder).catch(async (cause: unknown) => {
      await rm(folder, { recursive: true, force: true })
      // PGlite's errors of the file system have no message.
      throw new QueueError(
        `the queue cannot be created in ${folder}, most likely because the disk is full. It needs 40 MB: free some space there, or name another --out`,
        { cause },
      )
    })
  })
  const toQuery =
    ({ query, exec }: Pick<typeof database, 'query' | 'exec'>): Query =>
    async <Row>(text: string, values?: unknown[]) =>
      (values?.length
        ? (await query<Row>(text, values)).rows
        : ((await exec(text)).at(-1)?.rows ?? [])) as Row[]
  const bindQuery = (connection: Pick<typeof database, 'query' | 'exec'>) =>
    toQuery({ query: connection.query.bind(connection), exec: connection.exec.bind(connection) })
  return {
    query: bindQuery(database),
    transaction: (work) =>
      database.transaction((transaction) =>
        work(bindQuery(transaction as unknown as typeof database)),
      ),
    close: () => database.close(),
  }
}

/** The pauses between attempts to reach a server again. They add up to an hour. */
const RECONNECT_PAUSES_MS = Array.from({ length: 120 }, (_, i) => Math.min(30_000, 1_000 * 2 ** i))

/**
 * Connects to a server. If the connection breaks, it tries for an hour to reconnect, so that a run
 * of days is not lost.
 * @throws QueueError
 */
export async function openServer(url: string): Promise<Database> {
  const { Pool } = (await import('pg')).default
  const pool = new Pool({
    connectionString: url,
    max: 4,
    application_name: 'tabswarm',
    keepAlive: true,
  })
  // These are errors of idle connections. The next query opens a new one.
  pool.on('error', logIgnored('sweep', 'an idle database connection'))
  // The pool does not listen to a client that it has lent out. Its next query fails instead.
  pool.on('connect', (client) => client.on('error', logIgnored('sweep', 'a database connection')))
  const toQuery =
    (client: Pick<typeof pool, 'query'>): Query =>
    async (text, values) => {
      const result = await client.query(text, values)
      // With several statements, `pg` returns a list of results.
      return ((Array.isArray(result) ? result.at(-1) : result) as typeof result).rows
    }
  await pool.query('select 1').catch(async (error) => {
    await pool.end()
    throw new QueueError(
      `--queue: the database cannot be reached (${describeFailure(error)}); expected postgres://USER:PASSWORD@HOST:PORT/DATABASE`,
    )
  })
  return {
    query: (text, values) => retryWhileDisconnected(() => toQuery(pool)(text, values)),
    transaction: (work) =>
      retryWhileDisconnected(async () => {
        const client = await pool.connect()
        let failure: Error | undefined
        try {
          await client.query('begin')
          const result = await work(toQuery(client))
          await client.query('commit')
          return result
        } catch (error) {
          failure = error as Error
          throw error
        } finally {
          client.release(failure)
        }
      }),
    close: () => pool.end(),
  }
}

async function retryWhileDisconnected<Result>(action: () => Promise<Result>): Promise<Result> {
  try {
    return await withBackoff(action, {
      pausesMs: RECONNECT_PAUSES_MS,
      isTransient: isConnectionLost,
    })
  } catch (error) {
    if (!isConnectionLost(error)) throw error
    throw new QueueError(
      `the database of the queue has been away for an hour (${describeFailure(error)})`,
    )
  }
}

function isConnectionLost(error: unknown): boolean {
  const { code = '', message = '' } = error as { code?: string; message?: string }
  // PostgreSQL's error codes that begin with 08 are connection exceptions, and those with 57P come
  // from a server that shuts down or starts.
  return (
    /^(08|57P|ECONN|ETIMEDOUT|EPIPE|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH)/.test(code) ||
    /^Connection terminated|is not queryable$/.test(message)
  )
}

/**
 * Uses the code if there is no message, as in the AggregateError for a host with several addresses.
 */
const describeFailure = (error: unknown) =>
  (error as Error).message || (error as NodeJS.ErrnoException).code || String(error)
