import express, { Router } from 'express'
import { type Company, type Presence, presenceSchema, VISITORS_PATH } from '../../p2p/index.ts'
import { MAX_CLIENTS } from './peer-server.ts'

/** A tab that has said nothing for this long is gone. Hidden pages say something once a minute. */
const SILENT_MS = 90_000

/** Who is on this server, as far as tabs have said so themselves (`p2p/connection/visitors.ts`). */
export class Visitors {
  /** by tab, in the order in which they were last heard */
  private readonly heard = new Map<string, Presence & { atMs: number }>()

  /** Takes what a tab says, and returns the liveliest other room that would welcome it. */
  take(presence: Presence, nowMs = performance.now()): Company | null {
    const { heard } = this
    heard.delete(presence.tab)
    if (presence.doing !== 'leaving') heard.set(presence.tab, { ...presence, atMs: nowMs })
    const rooms = new Map<string, Presence[]>()
    for (const other of heard.values()) {
      if (nowMs - other.atMs > SILENT_MS || heard.size > MAX_CLIENTS) heard.delete(other.tab)
      else if (!rooms.get(other.room)?.push(other)) rooms.set(other.room, [other])
    }
    rooms.delete(presence.room)
    const [liveliest = null] = [...rooms]
      .filter(([, tabs]) => tabs.every(({ doing }) => doing !== 'wants no company'))
      .map(([room, tabs]) => ({
        room,
        people: new Set(tabs.flatMap(({ browser }) => browser ?? [])).size,
        isTraining: tabs.some(({ doing }) => doing === 'training'),
      }))
      .sort((a, b) => Number(b.isTraining) - Number(a.isTraining) || b.people - a.people)
    return liveliest
  }
}

export function visitorRoutes(visitors = new Visitors()): Router {
  return Router().post(`/${VISITORS_PATH}`, express.json({ limit: '1kb' }), (request, response) => {
    const { data, error } = presenceSchema.safeParse(request.body)
    if (data) response.json(visitors.take(data))
    else
      response.status(400).json({
        error: error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; '),
      })
  })
}
