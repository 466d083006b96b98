/*
 * Suggests to a visitor of this server another room in which people are already present. A room is
 * a group of tabs that train together. Tabs report their presence themselves
 * (`p2p/connection/visitors.ts`).
 */

import express, { Router } from 'express'
import {
  type Presence,
  presenceSchema,
  type SuggestedRoom,
  VISITORS_PATH,
} from '../../p2p/index.ts'
import { MAX_SIGNALING_CLIENTS } from './peer-server.ts'

/** A tab that has not reported for this long is gone. Hidden pages report once a minute. */
const PRESENCE_TIMEOUT_MS = 90_000

export class Visitors {
  /** The last report of each tab, oldest first. */
  private readonly presenceByTab = new Map<string, Presence & { atMs: number }>()

  /** Records a tab's report, and returns the most active other room that is open to newcomers. */
  recordPresence(presence: Presence, nowMs = performance.now()): SuggestedRoom | null {
    const { presenceByTab } = this
    /** Deleting first moves the tab to the end of the map, which keeps the oldest report first. */
    presenceByTab.delete(presence.tab)
    if (presence.doing !== 'leaving') presenceByTab.set(presence.tab, { ...presence, atMs: nowMs })
    const tabsByRoom = new Map<string, Presence[]>()
    for (const report of presenceByTab.values()) {
      const hasExpired = nowMs - report.atMs > PRESENCE_TIMEOUT_MS
      const hasTooManyTabs = presenceByTab.size > MAX_SIGNALING_CLIENTS
      if (hasExpired || hasTooManyTabs) presenceByTab.delete(report.tab)
      else {
        const tabs = tabsByRoom.get(report.room) ?? []
        tabs.push(report)
        tabsByRoom.set(report.room, tabs)
      }
    }
    tabsByRoom.delete(presence.room)
    const [mostActiveRoom = null] = [...tabsByRoom]
      /** tabs.every( => A single tab can keep its room from being suggested. */
      .filter(([, tabs]) => tabs.every(({ doing }) => doing !== 'wants no company'))
      .map(([room, tabs]) => ({
        room,
        /** All tabs of one browser count as one person. */
        people: new Set(tabs.flatMap(({ browser }) => browser ?? [])).size,
        isTraining: tabs.some(({ doing }) => doing === 'training'),
      }))
      .sort((a, b) => Number(b.isTraining) - Number(a.isTraining) || b.people - a.people)
    return mostActiveRoom
  }
}

export function createVisitorRoutes(visitors = new Visitors()): Router {
  return Router().post(`/${VISITORS_PATH}`, express.json({ limit: '1kb' }), (request, response) => {
    const { data, error } = presenceSchema.safeParse(request.body)
    if (data) response.json(visitors.recordPresence(data))
    else
      response.status(400).json({
        error: error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '),
      })
  })
}
