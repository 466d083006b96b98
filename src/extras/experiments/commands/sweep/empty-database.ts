/*
 * PostgreSQL takes seconds to initialize a database. So that happens once, and each new sweep
 * copies the result.
 */

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cp, mkdir, rm } from 'node:fs/promises'
import { renameWithRetries } from '../../../../../setup/files.mjs'
import { emptyDatabaseFolder } from '../../../../cli/system/paths.ts'
import { logIgnored } from '../../../../engine/index.ts'

/**
 * Fills a new folder with an empty database. If that fails, the folder is not created, and PGlite
 * initializes it.
 */
export async function copyEmptyDatabase(folder: string): Promise<void> {
  if (!existsSync(emptyDatabaseFolder))
    await tryToCreateFolder(emptyDatabaseFolder, initializeDatabase)
  await tryToCreateFolder(folder, (temporary) =>
    cp(emptyDatabaseFolder, temporary, { recursive: true }),
  )
}

/**
 * For when a database does not open: the empty one may be damaged too, or come from another version
 * of PostgreSQL.
 */
export async function forgetEmptyDatabase(): Promise<void> {
  await rm(emptyDatabaseFolder, { recursive: true, force: true }).catch(
    logIgnored('sweep', 'deleting the empty database'),
  )
}

async function initializeDatabase(folder: string): Promise<void> {
  const { PGlite } = await import('@electric-sql/pglite')
  const database = await PGlite.create(folder)
  await database.close()
}

/**
 * Creates a folder whole or not at all. It fails if the disk is read-only, or if another process
 * was faster.
 */
async function tryToCreateFolder(
  folder: string,
  fill: (temporary: string) => Promise<void>,
): Promise<void> {
  const temporary = `${folder}-${randomUUID()}`
  try {
    await mkdir(temporary, { recursive: true })
    await fill(temporary)
    await renameWithRetries(temporary, folder)
  } catch {
    await rm(temporary, { recursive: true, force: true }).catch(
      logIgnored('sweep', 'deleting a temporary database'),
    )
  }
}
