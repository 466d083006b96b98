import { rmSync } from 'node:fs'
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Browser, Page } from 'playwright'
import { launchChromium } from '../../../cli/system/chromium.ts'
import { getViteRootOptions } from '../../../cli/system/paths.ts'
import { ensurePrerequisites } from '../../../cli/system/set-up.ts'
import { type BenchPort, createBenchPort } from './page/port.ts'

/** The place where engines are measured: this process or Chromium. */
export interface BenchHost {
  /** Names the place for the user. */
  where: string
  /** Opens a new port. In Chromium each port is a page with an empty cache. */
  open(): Promise<OpenPort>
  close(): Promise<void>
}

/** Nothing could be measured, or a page failed. */
export class BenchError extends Error {
  readonly kind = 'bench'
}

export interface OpenPort {
  port: BenchPort
  close(): Promise<void>
}

/** Measures in this process. */
export function nodeHost(): BenchHost {
  return {
    where: `Node ${process.versions.node}`,
    open: async () => ({ port: createBenchPort(), close: async () => {} }),
    close: async () => {},
  }
}

/** Builds a page in the same way as the lab's own pages, and opens it in headless Chromium. */
export async function chromiumHost({ softwareGpu = false } = {}): Promise<BenchHost> {
  // The server is slow to load, and not needed to measure in Node.
  const { startServer } = await import('../../../cli/server/server.ts')
  // The lab need not be built, because this function builds its own page.
  await ensurePrerequisites({ chromium: true })
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-bench-'))
  // After Ctrl-C, Playwright closes the browser and ends the process, so nothing but an `exit`
  // listener still runs.
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  const closing: (() => Promise<void>)[] = []
  const close = async () => {
    for (const step of closing.splice(0).reverse()) await step()
  }
  try {
    await buildPage(folder)
    const server = await startServer({ built: folder })
    closing.push(() => server.close())
    const browser = await launchChromium({ softwareGpu })
    closing.push(() => browser.close())
    return {
      where: `headless Chromium ${browser.version()}`,
      open: () => openPage(browser, server.url),
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

async function buildPage(folder: string): Promise<void> {
  const { build } = await import('vite')
  await build({
    configFile: false,
    ...getViteRootOptions('src/extras/measure/bench/page'),
    base: './',
    publicDir: false,
    logLevel: 'error',
    worker: { format: 'es' },
    build: { target: 'es2023', outDir: folder, emptyOutDir: true, chunkSizeWarningLimit: 4_000 },
  })
}

async function openPage(browser: Browser, url: string): Promise<OpenPort> {
  const context = await browser.newContext()
  const page = await context.newPage()
  await page.goto(url)
  await page.waitForFunction(() => 'bench' in globalThis)
  return { port: portOf(page), close: () => context.close() }
}

interface BenchPage {
  bench: BenchPort
}

function portOf(page: Page): BenchPort {
  return {
    open: (...args) =>
      inPage(
        page.evaluate((args) => (globalThis as unknown as BenchPage).bench.open(...args), args),
      ),
    train: (...args) =>
      inPage(
        page.evaluate((args) => (globalThis as unknown as BenchPage).bench.train(...args), args),
      ),
    profile: (...args) =>
      inPage(
        page.evaluate((args) => (globalThis as unknown as BenchPage).bench.profile(...args), args),
      ),
  }
}

/**
 * Turns an error of the page into a BenchError, without Playwright's prefix and the page's stack.
 */
async function inPage<T>(work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (cause) {
    const [line] = String(cause instanceof Error ? cause.message : cause).split('\n')
    throw new BenchError(line.replace(/^page\.evaluate: (\w*Error: )?/, ''), { cause })
  }
}
