/*
 * The settings file with which the server of the pages decides how tabs reach each other: through
 * which PeerJS signaling server (PeerServer), and which STUN and TURN servers.
 */

import { z } from 'zod'
import { ICE_SERVER_SYNTAX, parseIceServer } from './ice.ts'

/**
 * The file's name, beside the pages. Without the file, the PeerServer is at the pages' own address.
 */
export const LAB_SETTINGS_FILE = 'tabswarm.json'

/**
 * The HTTP header in which the lab names its own STUN server when it serves the settings file. The
 * file cannot hold this: the port changes with every start.
 */
export const LOCAL_STUN_HEADER = 'Tabswarm-Local-Stun'

export const PEER_SERVER_SYNTAX = 'host, host:port or host:port/path'
const PEER_PATTERN =
  /^(?<host>[A-Za-z0-9.-]+|\[[0-9a-fA-F:]+\])(?::(?<port>\d{1,5}))?(?<path>\/[A-Za-z0-9/_.-]*)?$/

/** The location of a PeerServer, without its scheme. */
export interface PeerServerLocation {
  host: string
  /** Null stands for the usual port of the scheme. */
  port: number | null
  path: string
}

/** Returns null if the text is not the location of a PeerServer. */
export function parsePeerServerLocation(text: string): PeerServerLocation | null {
  const match = PEER_PATTERN.exec(text)?.groups
  if (!match) return null
  const port = match.port === undefined ? null : Number(match.port)
  if (port !== null && (port < 1 || port > 65_535)) return null
  return { host: match.host, port, path: match.path ?? '/peer' }
}

/** Largest length of an error message, because messages quote the file. */
const MAX_ISSUE_LENGTH = 200

const secretSchema = z
  .string()
  .regex(/^[A-Za-z0-9_-]{1,128}$/, 'expected 1 to 128 letters, digits, - and _')

export const labSettingsSchema = z.strictObject({
  /** The PeerServer as host:port/path. Default: the one beside the pages. */
  peer: z
    .string()
    .refine((text) => parsePeerServerLocation(text) !== null, {
      error: ({ input }) => `got ${JSON.stringify(input)}; expected ${PEER_SERVER_SYNTAX}`,
    })
    .optional(),
  /** Whether the PeerServer uses https and wss. Default: as the page itself. */
  secure: z.boolean().optional(),
  /** STUN and TURN servers in the form that `parseIceServer` reads. */
  ice: z
    .array(
      z.string().refine((text) => parseIceServer(text) !== null, {
        error: ({ input }) => `got ${JSON.stringify(input)}; expected ${ICE_SERVER_SYNTAX}`,
      }),
    )
    .optional(),
  /** Address at which other devices reach these pages, if the page cannot know it. */
  address: z.url({ protocol: /^https?$/ }).optional(),
  /**
   * Command that starts the lab that serves these pages, as shown to people. Default:
   * `node scripts/start.mjs`.
   */
  command: z
    .string()
    .regex(/^[\w ./-]{1,80}$/, 'expected up to 80 letters, digits, spaces and . / -')
    .optional(),
  /**
   * The secret of named rooms whose link has no secret of its own, on the PeerServer beside the
   * pages. Then only people who can read this file can enter those rooms.
   */
  secret: secretSchema.optional(),
  /**
   * The secret of the lobby, which is the room of the server's own computer. The lab's server tells
   * it only to that computer.
   */
  lobbySecret: secretSchema.optional(),
})

/** Content of `tabswarm.json`. */
export type LabSettings = z.output<typeof labSettingsSchema>

/**
 * Validates the content of the file. If a part is invalid, all of it is ignored, and `problem` is a
 * sentence for the user.
 */
export function parseLabSettings(value: unknown): {
  settings: LabSettings
  problem: string | null
} {
  const { data, error } = labSettingsSchema.safeParse(value)
  if (data) return { settings: data, problem: null }
  const issues = error.issues.map(({ path, message }) =>
    [path.join('.'), message].filter(Boolean).join(': ').slice(0, MAX_ISSUE_LENGTH),
  )
  return {
    settings: {},
    problem: `${LAB_SETTINGS_FILE} beside this page cannot be used. ${issues.join('; ')}.`,
  }
}
