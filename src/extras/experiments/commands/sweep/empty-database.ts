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
  await tryToCreateFolder(folder, (temporaryFolder) =>
    cp(emptyDatabaseFolder, temporaryFolder, { recursive: true }),
  )
}

/**
 * Deletes the empty database. Call this when a copy does not open: the original may be damaged too,
 * or come from another version of PostgreSQL.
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
  fill: (temporaryFolder: string) => Promise<void>,
): Promise<void> {
  const temporaryFolder = `${folder}-${randomUUID()}`
  try {
    await mkdir(temporaryFolder, { recursive: true })
    await fill(temporaryFolder)
    await renameWithRetries(temporaryFolder, folder)
  } catch {
    await rm(temporaryFolder, { recursive: true, force: true }).catch(
      logIgnored('sweep', 'deleting a temporary database'),
    )
  }
}
