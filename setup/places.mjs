// Where the lab writes: into its own folder or, if that belongs to another user or is on a
// read-only disk, into one of this user's own, which has the same subfolders. This file needs
// packages, so set-up loads it only when they are installed.
import { createHash } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import envPaths from 'env-paths'
import { canWrite, projectFolder, SetupError } from './project.mjs'

/** The user's data of the lab, for files that must outlive this process. */
export const userData = envPaths('tabswarm', { suffix: '' }).data
const ownFolder = path.join(
  userData,
  'checkouts',
  createHash('sha256').update(projectFolder).digest('hex').slice(0, 12),
)

/**
 * The place for a folder that the lab writes, such as `dist`.
 * @param {string} name relative to the project
 */
export function placeFor(name) {
  const place = path.join(projectFolder, name)
  return canWrite(place) ? place : path.join(ownFolder, name)
}

/**
 * Makes the user's own folder ready, if one is needed: what is built there finds its packages, and
 * prepared data sets need not be prepared again.
 * @returns {string | null} the folder if it was just made
 */
export function prepareOwnFolder() {
  if (
    ['.cache', 'dist', 'public/datasets'].every((name) => canWrite(path.join(projectFolder, name)))
  )
    return null
  const isNew = !existsSync(ownFolder)
  try {
    mkdirSync(path.join(ownFolder, 'public/datasets'), { recursive: true })
    writeFileSync(path.join(ownFolder, 'package.json'), '{ "type": "module" }\n')
    link('node_modules')
    for (const { name } of readdirSync(path.join(projectFolder, 'public/datasets'), {
      withFileTypes: true,
    }).filter((one) => one.isDirectory()))
      link(`public/datasets/${name}`)
  } catch (error) {
    throw new SetupError(
      `Neither ${projectFolder} nor ${ownFolder} can be written (${error.message}). Start the lab as a user with a home folder.`,
    )
  }
  return isNew ? ownFolder : null
}

/** Makes a folder of the project appear in the user's own folder, unless something is there. */
export function link(name) {
  const place = path.join(ownFolder, name)
  if (existsSync(place)) return
  // a link to what is no longer there
  if (lstatSync(place, { throwIfNoEntry: false })) unlinkSync(place)
  symlinkSync(path.join(projectFolder, name), place, 'junction')
}

/**
 * The scripts and styles of earlier builds, which the server still gives to pages that were opened
 * before a rebuild.
 */
export const FORMER_ASSETS = '.cache/former-assets'
