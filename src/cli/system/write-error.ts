import { errorCode } from '../../../setup/files.mjs'

/** A file was not written. The message names the file, the cause and the cure. */
export class WriteError extends Error {
  readonly kind = 'write'
}

/** A full disk, a full quota, and PostgreSQL's code for both, which a sweep's queue reports. */
const DISK_FULL_CODES = ['ENOSPC', 'EDQUOT', '53100']

export const isDiskFull = (error: Error) => DISK_FULL_CODES.includes(errorCode(error))

/** Rewords an error of the operating system for the user. Other errors stay as they are. */
export function toWriteError(file: string, cause: unknown): unknown {
  if (!(cause instanceof Error && 'syscall' in cause)) return cause
  // Node's message goes on with the system call and the name of the temporary file.
  const [reason] = cause.message.split(', ')
  const message = isDiskFull(cause)
    ? `${file} cannot be written, because the disk is full. Free some space there, and repeat the command`
    : `${file} cannot be written (${reason}). Choose a place where you may write`
  return new WriteError(message, { cause })
}
