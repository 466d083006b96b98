import express, { type RequestHandler } from 'express'
import { buildManual } from '../../../scripts/setup.mjs'

let building: Promise<string> | undefined

/** The folder of a checkout's manual. It is built apart from the lab, so that neither `npm start` nor a run waits for it. */
export function manualFolder(): Promise<string> {
  building ??= buildManual().finally(() => {
    building = undefined
  })
  return building
}

/** A request waits until the manual is built. Each page checks whether that is still current, and its assets rely on it. */
export function manualRoute(): RequestHandler {
  let folder: string | undefined
  return async (request, response, next) => {
    if (!folder || request.path.endsWith('.html')) folder = await manualFolder()
    express.static(folder)(request, response, next)
  }
}
