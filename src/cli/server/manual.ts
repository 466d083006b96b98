import { setTimeout as sleep } from 'node:timers/promises'
import express, { type RequestHandler } from 'express'
import { buildManual, logTo } from '../../../setup/index.mjs'

/** After this time, a browser gets a page with the build's progress, which reloads itself. */
const MAX_WAIT_MS = 2_000

/**
 * Serves a checkout's manual, which is built on first use. Each request for a page checks whether
 * the build is still current, and requests for assets rely on that check.
 */
export function createManualRoute(): RequestHandler {
  let folder: string | undefined
  /** A failed build stays here until a request has reported it. */
  let pendingBuild: Promise<string> | undefined
  let lastLogLine = ''
  const log = (line: string) => {
    lastLogLine = line
    logTo(process.stderr)(line)
  }
  return async (request, response, next) => {
    if (!folder || request.path.endsWith('.html')) {
      pendingBuild ??= buildManual(log)
      const buildSettled = Promise.allSettled([pendingBuild])
      const build = pendingBuild
      const wantsHtml = request.headers.accept?.includes('text/html')
      if (
        wantsHtml &&
        !(await Promise.race([buildSettled, sleep(MAX_WAIT_MS, false, { ref: false })]))
      ) {
        const text = `The manual is built on first use, which takes up to a minute. This page then shows it.\n\n${lastLogLine}\n`
        return void response
          .status(202)
          .set({ Refresh: '1', 'Cache-Control': 'no-store' })
          .type('text')
          .send(text)
      }
      await buildSettled
      pendingBuild = undefined
      folder = await build
    }
    express.static(folder)(request, response, next)
  }
}
