// What tests need of a browser that Playwright cannot control. The browser takes commands of
// WebDriver (https://w3c.github.io/webdriver).
import type { ChildProcess } from 'node:child_process'
import { runScript } from '../../setup/index.mjs'

/** A browser with one page. */
export interface DrivenBrowser {
  version: string
  /** Resolves when the page has loaded. */
  open(url: string): Promise<void>
  /**
   * Evaluates an expression in the page, and waits for it if it is a promise. Its value must be
   * possible in JSON.
   */
  evaluate<T>(expression: string): Promise<T>
  close(): void
}

/**
 * Sends a command by its name in WebDriver, and resolves with its result.
 * @example command('Navigate', { url: 'http://127.0.0.1:5173' })
 */
export type SendCommand = (
  name: 'Navigate' | 'ExecuteAsyncScript',
  parameters: object,
) => Promise<unknown>

export function drivenBrowser(
  version: string,
  command: SendCommand,
  close: () => void,
): DrivenBrowser {
  return {
    version,
    async open(url) {
      await command('Navigate', { url })
    },
    async evaluate(expression) {
      const script = `
        const done = arguments[arguments.length - 1]
        const evaluate = async () => ({ json: JSON.stringify(await (${expression})) })
        evaluate().catch((error) => ({ error: String(error) })).then(done)`
      const { json, error } = (await command('ExecuteAsyncScript', { script, args: [] })) as {
        json?: string
        error?: string
      }
      if (error) throw new Error(error)
      return json === undefined ? undefined : JSON.parse(json)
    },
    close,
  }
}

/**
 * Ends these programs and then cleans up: with the returned function, or at the latest with this
 * process.
 */
export function endWithProcess(programs: ChildProcess[], cleanUp = () => {}): () => void {
  const end = () => {
    process.off('exit', end)
    for (const program of programs) program.kill('SIGKILL')
    cleanUp()
  }
  process.on('exit', end)
  return end
}

/**
 * Runs checks that build on each other, up to the first that fails. Then prints how many have
 * passed, and ends the process with its browsers.
 */
export async function runChecks(
  checks: (ok: (what: string) => void) => Promise<void>,
): Promise<never> {
  let passed = 0
  const ok = (what: string) => {
    passed++
    console.log(`ok: ${what}`)
  }
  await runScript(() => checks(ok)).catch((error) => {
    console.error(error)
    process.exitCode = 1
  })
  console.log(`${passed} passed, ${process.exitCode ? 1 : 0} failed`)
  process.exit()
}
