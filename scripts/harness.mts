// What the benchmarks in a browser share: their flags, the built lab, and what else the machine had to do.
import { cpus, loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import { launchChromium } from '../src/cli/chromium.ts'
import { startServer } from '../src/cli/server/index.ts'
import { setUp } from './setup.mjs'

type Flags<Defaults> = { [Name in keyof Defaults]: Defaults[Name] extends number ? number : string }

/**
 * Reads the flags of a benchmark from the command line. Those whose default is a number are numbers: `--steps 40`.
 * @returns the flags, and everything else that was given
 */
export function readFlags<Defaults extends Record<string, string | number>>(defaults: Defaults): [Flags<Defaults>, string[]] {
  const options = Object.entries(defaults).map(([name, value]) => [name, { type: 'string', default: String(value) }] as const)
  const { values, positionals } = parseArgs({ allowPositionals: true, options: Object.fromEntries(options) })
  const flags = Object.entries(values).map(([name, text]) => {
    if (typeof defaults[name] === 'string') return [name, text]
    if (Number.isNaN(Number(text))) throw new Error(`--${name}: got ${JSON.stringify(text)}; allowed: numbers`)
    return [name, Number(text)]
  })
  return [Object.fromEntries(flags), positionals]
}

/**
 * Builds and serves the lab, and starts headless Chromium.
 * @returns also `close`, and `end`, which ends the process too: the signalling server has timers that would keep it running
 */
export async function openLab() {
  await setUp({ chromium: true, build: true, stream: process.stderr })
  const server = await startServer()
  const browser = await launchChromium()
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

/** @param version that of Chromium */
export const machine = (version: string) =>
  `load ${loadavg()[0].toFixed(1)} on ${cpus().length} cores (${cpus()[0].model}), Chromium ${version}`
