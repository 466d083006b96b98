import path from 'node:path'
import { Router } from 'express'
import { FOLLOWED_SWEEP } from '../../sweep/sweep-summary.ts'

/** Serves the summary of the sweep in this folder, which `sweep.html` follows. */
export const sweepRoutes = (folder: string): Router =>
  Router().get(`/${FOLLOWED_SWEEP}`, (_request, response) =>
    response.sendFile('summary.json', { root: path.resolve(folder), cacheControl: false }),
  )
