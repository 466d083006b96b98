import { setTimeout as sleep } from 'node:timers/promises'
import express, { type RequestHandler } from 'express'
import { buildManual, logTo } from '../../../setup/index.mjs'

/** After this time, a reader gets a page with the progress, which asks again at once. */
const MAX_SILENCE_MS = 2_000

/**
 * Serves a checkout's manual, which is built on first use. Each page checks whether the build is
 * still current, and its assets rely on it.
 */
export function manualRoute(): RequestHandler {
  let folder: string | undefined
  /** A failed build stays here until a request has reported it. */
  let building: Promise<string> | undefined
  let progress = ''
  const log = (line: string) => {
    progress = line
    logTo(process.stderr)(line)
  }
  return async (request, response, next) => {
    if (!folder || request.path.endsWith('.html')) {
      building ??= buildManual(log)
      const hasEnded = Promise.allSettled([building])
      const build = building
      const isReader = request.headers.accept?.includes('text/html')
      if (
        isReader &&
        !(await Promise.race([hasEnded, sleep(MAX_SILENCE_MS, false, { ref: false })]))
      ) {
        const text = `The manual is built on first use, which takes up to a minute. This page then shows it.\n\n${progress}\n`
        return void response
          .status(202)
          .set({ Refresh: '1', 'Cache-Control': 'no-store' })
          .type('text')
          .send(text)
      }
      await hasEnded
      building = undefined
      folder = await build
    }
    express.static(folder)(request, response, next)
  }
}
