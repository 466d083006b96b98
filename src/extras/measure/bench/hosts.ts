/*
 * The two places where `lab bench` can measure an engine: this Node process, or a page in headless
 * Chromium. Both offer the same remote interface, the `BenchPort` of page/port.ts.
 */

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
  /** The runtime and its version, for the user. */
  description: string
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
export function createNodeHost(): BenchHost {
  return {
    description: `Node ${process.versions.node}`,
    open: async () => ({ port: createBenchPort(), close: async () => {} }),
    close: async () => {},
  }
}

/** Builds a page in the same way as the lab's own pages, and opens it in headless Chromium. */
export async function startChromiumHost({ softwareGpu = false } = {}): Promise<BenchHost> {
  // The server is slow to load, and not needed to measure in Node.
  const { startServer } = await import('../../../cli/server/server.ts')
  // The lab need not be built, because this function builds its own page.
  await ensurePrerequisites({ chromium: true })
  const folder = await mkdtemp(path.join(tmpdir(), 'tabswarm-bench-'))
  // After Ctrl-C, Playwright closes the browser and ends the process, so nothing but an `exit`
  // listener still runs.
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  const cleanups: (() => Promise<void>)[] = []
  const close = async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup()
  }
  try {
    await buildPage(folder)
    const server = await startServer({ built: folder })
    cleanups.push(() => server.close())
    const browser = await launchChromium({ softwareGpu })
    cleanups.push(() => browser.close())
    return {
      description: `headless Chromium ${browser.version()}`,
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
  return { port: createPagePort(page), close: () => context.close() }
}

interface BenchPage {
  bench: BenchPort
}

function createPagePort(page: Page): BenchPort {
  return {
    open: (...args) =>
      convertPageErrors(
        page.evaluate((args) => (globalThis as unknown as BenchPage).bench.open(...args), args),
      ),
    train: (...args) =>
      convertPageErrors(
        page.evaluate((args) => (globalThis as unknown as BenchPage).bench.train(...args), args),
      ),
    profile: (...args) =>
      convertPageErrors(
        page.evaluate((args) => (globalThis as unknown as BenchPage).bench.profile(...args), args),
      ),
  }
}

/**
 * Turns an error of the page into a BenchError, without Playwright's prefix and the page's stack.
 */
async function convertPageErrors<T>(pageCall: Promise<T>): Promise<T> {
  try {
    return await pageCall
  } catch (cause) {
    const [line] = String(cause instanceof Error ? cause.message : cause).split('\n')
    throw new BenchError(line.replace(/^page\.evaluate: (\w*Error: )?/, ''), { cause })
  }
}
