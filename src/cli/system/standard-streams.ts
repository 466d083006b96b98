import { writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Writable } from 'node:stream'
import { getErrorMessage } from '../../engine/index.ts'
import { commandName } from './paths.ts'
import { toWriteError } from './write-error.ts'

/** The exit code that shells report for a process killed by SIGPIPE: 128 + 13. */
const SIGPIPE_EXIT_CODE = 141

/** Ends the process when its output cannot be delivered. */
export function watchStandardStreams(): void {
  // A reader such as `| head -1` closes the pipe early, which is no error.
  for (const stream of [process.stdout, process.stderr])
    stream.on('error', (error: NodeJS.ErrnoException) => {
      // EIO means that the terminal has hung up. A run may still be writing its last checkpoint.
      if (error.code === 'EIO') return
      if (error.code !== 'EPIPE') throw error
      process.exit(SIGPIPE_EXIT_CODE)
    })
  // Terminals and pipes are sockets. Node's stream for a file does not notice when only a part of
  // a chunk fits on the disk, and reports other errors only after the command may have ended.
  const stdout: Writable = process.stdout
  if (!(stdout instanceof Socket)) stdout._write = writeWholeChunk
}

function writeWholeChunk(chunk: Uint8Array, _encoding: string, onWritten: () => void): void {
  try {
    writeFileSync(process.stdout.fd, chunk)
  } catch (error) {
    const message = getErrorMessage(toWriteError('the standard output', error))
    process.stderr.write(`${commandName}: ${message}\n`)
    process.exit(1)
  }
  onWritten()
}
