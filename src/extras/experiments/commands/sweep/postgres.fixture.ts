import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import pg from 'pg'

const debian = '/usr/lib/postgresql'

/** The folder with the programs of PostgreSQL; null if it is not installed. */
export function findPostgres(): string | null {
  const versions = existsSync(debian)
    ? readdirSync(debian).map((version) => path.join(debian, version, 'bin'))
    : []
  const places = [...versions.sort().reverse(), ...(process.env.PATH ?? '').split(path.delimiter)]
  return (
    places.find(
      (place) => existsSync(path.join(place, 'initdb')) && existsSync(path.join(place, 'postgres')),
    ) ?? null
  )
}

/** The user `nobody`, because PostgreSQL refuses to run as root. */
const NOBODY = 65_534

/** Starts a server with an empty database on a free port of this machine. */
export async function startPostgres(
  programs: string,
): Promise<{ url: string; stop(): Promise<void> }> {
  const folder = mkdtempSync(path.join(tmpdir(), 'tabswarm-postgres-'))
  const isRoot = process.getuid?.() === 0
  if (isRoot) chownSync(folder, NOBODY, NOBODY)
  const options = { cwd: folder, ...(isRoot && { uid: NOBODY, gid: NOBODY }) }
  const data = path.join(folder, 'data')
  execFileSync(
    path.join(programs, 'initdb'),
    ['-D', data, '-U', 'lab', '-A', 'trust', '--no-sync', '--locale=C', '-E', 'UTF8'],
    options,
  )
  const port = await freePort()
  const server = spawn(
    path.join(programs, 'postgres'),
    ['-D', data, '-p', String(port), '-h', '127.0.0.1', '-k', folder, '-c', 'fsync=off'],
    { ...options, stdio: 'ignore' },
  )
  const url = `postgres://lab@127.0.0.1:${port}/postgres`
  while (server.exitCode === null && !(await answers(url))) await setTimeout(50)
  return {
    url,
    async stop() {
      server.kill('SIGQUIT')
      if (server.exitCode === null) await once(server, 'exit')
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

async function answers(url: string): Promise<boolean> {
  const client = new pg.Client(url)
  client.on('error', () => {})
  try {
    await client.connect()
    await client.end()
    return true
  } catch {
    return false
  }
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  server.close()
  await once(server, 'close')
  return port
}
