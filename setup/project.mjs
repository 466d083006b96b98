// The project's folder, and whether this user may write there. It only uses Node's own modules,
// because set-up runs before packages are installed.
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmdirSync,
  statSync,
} from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

export const projectFolder = fileURLToPath(new URL('..', import.meta.url))

/** An error that the user can fix. It is shown without a stack trace. */
export class SetupError extends Error {
  kind = 'set-up'
}

/** Whether this user may write this file or folder, or create it. */
export function canWrite(place) {
  return whyNotWritable(place) === null
}

/** The system's error code for writing this file or folder; null if it is allowed. */
function whyNotWritable(place) {
  try {
    accessSync(place, constants.W_OK)
    // Windows ignores access rights when it is asked, so there the lab tries.
    if (process.platform === 'win32') tryToWrite(place)
    return null
  } catch ({ code }) {
    return code === 'ENOENT' && path.dirname(place) !== place
      ? whyNotWritable(path.dirname(place))
      : code
  }
}

/**
 * Throws the system's error unless this user may write this file or folder, which must exist.
 * Changes nothing.
 * @public for a test that calls it as another user
 */
export function tryToWrite(place) {
  if (statSync(place).isDirectory()) rmdirSync(mkdtempSync(path.join(place, '.tabswarm-')))
  else closeSync(openSync(place, 'r+'))
}

/** An error for something that is missing where this user cannot write. */
export function refusal(what, place) {
  const folder = JSON.stringify(path.resolve(projectFolder))
  const me = process.getuid?.()
  const isMine = whyNotWritable(place) !== 'EROFS' && statSync(projectFolder).uid === me
  const advice = isMine
    ? `To make it yours: sudo chown -R ${me} ${folder}`
    : `Work in a copy of your own: cp -r ${folder} ~/tabswarm`
  return new SetupError(`${what}, but ${reasonAgainst(place)}. ${advice}`)
}

/** Why this user cannot write a folder. */
export function reasonAgainst(folder) {
  const place = path.resolve(existsSync(folder) ? folder : path.dirname(folder))
  if (whyNotWritable(place) === 'EROFS') return `${place} is on a read-only disk`
  const { uid } = statSync(place)
  if (uid === process.getuid?.()) return `${place} is protected from changes`
  const users = (existsSync('/etc/passwd') ? readFileSync('/etc/passwd', 'utf8') : '')
    .split('\n')
    .map((line) => line.split(':'))
  const [owner] = users.find((fields) => fields[2] === String(uid)) ?? [`user ${uid}`]
  return `${place} belongs to ${owner}`
}
