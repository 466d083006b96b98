// What scripts that measure or try the lab share: flags, the served lab, workers without a browser,
// waiting, CPU time and tables.

import { writeFile } from 'node:fs/promises'
import { cpus, loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import type { Browser, Page } from 'playwright'
import { setUp } from '../../setup/index.mjs'
import { type ServerOptions, startServer } from '../../src/cli/server/server.ts'
import { launchChromium } from '../../src/cli/system/chromium.ts'
import { readInvitation } from '../../src/cli/worker/invitation.ts'
import { sleep, sum } from '../../src/engine/index.ts'
import { roomExtras } from '../../src/extras/room.ts'
import type { HeadlessWorker } from '../../src/library/index.ts'

/** Nothing that a script waits for takes longer. */
const LIMIT_MINUTES = 15

type Flag = string | number | boolean | string[] | undefined
type Flags<Defaults> = {
  [Name in keyof Defaults]: Defaults[Name] extends boolean
    ? boolean
    : Defaults[Name] extends undefined
      ? string | undefined
      : Defaults[Name]
}

/**
 * Reads flags from the command line. A flag's default says what it takes: a number, a text, nothing
 * (false), or a text each time it is given (a list).
 * @returns the flags, and everything else that was given
 */
export function readFlags<Defaults extends Record<string, Flag>>(
  defaults: Defaults,
): [Flags<Defaults>, string[]] {
  const options = Object.entries(defaults).map(
    ([name, value]) =>
      [
        name,
        { type: value === false ? 'boolean' : 'string', multiple: Array.isArray(value) },
      ] as const,
  )
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: Object.fromEntries(options),
  })
  const given = Object.entries(values).map(([name, text]) => {
    if (typeof defaults[name] !== 'number') return [name, text]
    if (Number.isNaN(Number(text)))
      throw new Error(`--${name}: got ${JSON.stringify(text)}; allowed: numbers`)
    return [name, Number(text)]
  })
  return [{ ...defaults, ...Object.fromEntries(given) }, positionals]
}

/** Builds and serves the lab, and makes sure that there is a Chromium. */
export async function serveLab(options?: ServerOptions) {
  await setUp({ chromium: true, build: true, stream: process.stderr })
  return startServer(options)
}

/**
 * Serves the lab, and starts headless Chromium with the software adapter, so that machines can be
 * compared.
 * @returns also `close`, and `end`, which says how busy the machine was and ends the process too
 */
export async function openLab() {
  const server = await serveLab()
  const browser = await launchChromium({ softwareGpu: true })
  const close = async () => {
    await browser.close()
    await server.close()
  }
  const end = async () => {
    console.log(machine(browser.version()))
    await close()
    process.exit()
  }
  return { server, browser, close, end }
}

/** @param version that of Chromium, if it takes part */
export const machine = (version?: string) =>
  `load ${loadavg()[0].toFixed(1)} on ${cpus().length} cores (${cpus()[0].model}), ${version ? `Chromium ${version}` : `Node ${process.versions.node}`}`

/**
 * Lets workers without a browser join a room, in the same way as `lab worker`. They compute on the
 * CPU, on so many cores together.
 */
export async function joinRoom(
  link: string,
  count: number,
  cores: number,
): Promise<HeadlessWorker[]> {
  // Loaded here, because it brings WebRTC as a native library, which most scripts do not need.
  const { startHeadlessWorkers } = await import('../../src/cli/worker/start-workers.ts')
  const invitation = await readInvitation(
    link,
    console.error,
    AbortSignal.timeout(LIMIT_MINUTES * 60_000),
  )
  const onBroken = (error: Error) => {
    throw error
  }
  return startHeadlessWorkers({
    invitation,
    count,
    getWorkerName: () => '',
    cores,
    backend: 'simd',
    extras: roomExtras,
    onThreadError: onBroken,
  })
}

/** How many tabs such a worker has links to, including itself. */
export const linksOf = ({ tab }: HeadlessWorker): number =>
  tab.room.getState().tabs.filter(({ link }) => link === 'open').length

/** Asks again and again until something is reached. @throws Error if that takes too long */
export async function until(
  reached: () => boolean | Promise<boolean>,
  everyMs = 200,
): Promise<void> {
  const deadlineMs = performance.now() + LIMIT_MINUTES * 60_000
  while (!(await reached())) {
    if (performance.now() > deadlineMs)
      throw new Error(`not reached within ${LIMIT_MINUTES} minutes`)
    await sleep(everyMs)
  }
}

/**
 * CPU time that this process has used. It depends less on other load on the machine than the clock
 * does.
 */
export function ownSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

/** The same for all processes of a browser. */
export async function browserSeconds(browser: Browser): Promise<number> {
  const session = await browser.newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  await session.detach()
  return sum(processInfo.map(({ cpuTime }) => cpuTime))
}

/**
 * Starts a profile of a page's main thread, for the browser's developer tools. Resolves with a
 * function that ends it and writes the file.
 */
export async function beginProfile(page: Page, file: string): Promise<() => Promise<void>> {
  const session = await page.context().newCDPSession(page)
  await session.send('Profiler.enable')
  await session.send('Profiler.start')
  return async () => writeFile(file, JSON.stringify((await session.send('Profiler.stop')).profile))
}

/**
 * Prints the head of a table in Markdown. Returns a function that prints a row, so that long
 * measurements show each as soon as it is known.
 */
export function beginTable(...header: string[]): (...cells: (string | number)[]) => void {
  const print = (...cells: (string | number)[]) => console.log(`| ${cells.join(' | ')} |`)
  print(...header)
  print(...header.map((_, column) => (column === 0 ? '---' : '--:')))
  return print
}
