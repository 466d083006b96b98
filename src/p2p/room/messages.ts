/*
 * Everything that tabs say to each other about their room. What arrives is checked here first,
 * because anybody may send anything.
 */

import { z } from 'zod'
import { changesSchema, documentSchema, MAX_NAME_LENGTH, peerId, tabSchema } from './document.ts'

/** Must be increased whenever two versions would misunderstand each other. */
export const ROOM_PROTOCOL = 29
/** Largest size of a message's JSON in bytes. Larger ones are neither sent nor read. */
export const MAX_MESSAGE_TEXT_BYTES = 512 * 1024
/** Largest size of a message from a peer that has not yet proved that it knows the secret. */
export const MAX_HELLO_BYTES = 1024

const mac = z.string().regex(/^[0-9a-f]{64}$/)
const sentence = z.string().max(300)

/*
 * Pages of other versions may be in the room as long as they have the same protocol. So fields that
 * a page does not know are ignored, and so are messages of kinds that it does not know. Wrong
 * values of known fields are refused.
 */
const roomMessage = z.discriminatedUnion('type', [
  /**
   * Sent by both sides as soon as a channel opens. Nothing else is read before a valid proof. Every
   * version must keep these four fields and add none: tabs with protocol 10 or earlier reject any
   * other hello as nonsense, and could not say that it comes from another version.
   */
  z.strictObject({
    type: z.literal('hello'),
    protocol: z.int(),
    id: peerId,
    nonce: z.string().regex(/^[0-9a-f]{32}$/),
  }),
  /**
   * `bound` also covers the certificates of the channel, so that nobody can sit between the two
   * tabs.
   */
  z.strictObject({ type: z.literal('proof'), mac, bound: mac }),

  // From a tab to its host.
  /**
   * Asks to become one of the host's tabs. `term` is that of the document that the tab knows, and
   * `tabs` the number of tabs that it brings along, including itself. `claim` is the secret of a
   * former host. `former` is the secret behind the id that the tab had before its page was lost,
   * and `called` its name then, or empty. A host whose own room is locked names the claim in its
   * document as `lockedBy`, and one whose room has a run under way names its id as `run`.
   */
  z.object({
    type: z.literal('join'),
    tab: tabSchema,
    report: z.unknown(),
    term: z.int().min(0),
    tabs: z.int().min(1),
    claim: z.string().max(MAX_NAME_LENGTH).nullable(),
    former: z.string().max(MAX_NAME_LENGTH).nullable(),
    called: tabSchema.shape.name,
    lockedBy: z.string().max(64).optional(),
    run: z.string().max(64).optional(),
  }),
  /**
   * What the tab says about itself now. All tabs receive `tab`, but only the host receives
   * `report`.
   */
  z.object({ type: z.literal('tab'), tab: tabSchema, report: z.unknown() }),

  // From the host.
  /**
   * `pass` is for this tab alone: the host will prove to know it if it has to call the tab back
   * (recall.ts).
   */
  z.object({ type: z.literal('document'), document: documentSchema, pass: mac.optional() }),
  z.object({ type: z.literal('changes'), changes: changesSchema }),
  /** With `final`, the tab may not join again. */
  z.object({ type: z.literal('removed'), reason: sentence, final: z.boolean() }),
  /** The sender is not, or is no longer, the host of the room. The host is `to`. */
  z.object({ type: z.literal('moved'), to: peerId }),
  /** To a host with a run: the two rooms cannot merge now (merging.ts). */
  z.object({ type: z.literal('apart') }),

  // Between a tab and its host, either way.
  /** Messages of the layers above, which check `body`. */
  z.object({ type: z.literal('app'), body: z.unknown() }),

  // Between any two.
  /**
   * The owner of a locked room is back, and its stand-in keeps the role. A tab that comes along
   * answers `recalled`, and joins it.
   */
  z.object({ type: z.literal('recall'), proof: mac }),
  z.object({ type: z.literal('recalled') }),
  z.object({ type: z.literal('bye') }),
])

export type RoomMessage = z.output<typeof roomMessage>

/** The fields of a hello that can be read before its version is known. */
const anyHello = z.looseObject({ type: z.literal('hello'), protocol: z.int() })

/** Throws RangeError if the message is larger than its receivers accept. */
export function encodeMessage(message: RoomMessage): ArrayBuffer {
  const bytes = new TextEncoder().encode(JSON.stringify(message))
  if (bytes.byteLength > MAX_MESSAGE_TEXT_BYTES)
    throw new RangeError(
      `a message of ${bytes.byteLength} bytes; at most ${MAX_MESSAGE_TEXT_BYTES} are allowed: send less at a time`,
    )
  return bytes.buffer.byteLength === bytes.byteLength ? bytes.buffer : bytes.slice().buffer
}

/**
 * Returns the message, or null for anything else. Never throws, because peers may send anything.
 */
export const decodeMessage = (data: ArrayBuffer): RoomMessage | null =>
  roomMessage.safeParse(jsonOf(data)).data ?? null

/** Whether this is a message of a kind that only other versions know. */
export const isOfNewKind = (data: ArrayBuffer): boolean => isNewTo(roomMessage, jsonOf(data))

/** Whether the kind of a message, its `type`, is a name that is not in this list of kinds. */
export function isNewTo(
  { options }: { options: readonly { shape: { type: z.ZodLiteral<string> } }[] },
  message: unknown,
): boolean {
  const type =
    typeof message === 'object' && message !== null && 'type' in message ? message.type : undefined
  return typeof type === 'string' && !options.some(({ shape }) => shape.type.value === type)
}

/**
 * Divides a list into parts that fit into a message each, with room for what is around them. By
 * default, messages are as large as they may be without holding up others for long.
 */
export function inParts<T>(
  items: readonly T[],
  { maxItems, maxBytes = MAX_MESSAGE_TEXT_BYTES / 4 }: PartLimits,
): T[][] {
  const parts: T[][] = []
  let bytes = 0
  for (const item of items) {
    const more = new TextEncoder().encode(JSON.stringify(item)).length + 1
    if (
      parts.length === 0 ||
      parts[parts.length - 1].length === maxItems ||
      bytes + more > maxBytes
    ) {
      parts.push([])
      bytes = 0
    }
    parts[parts.length - 1].push(item)
    bytes += more
  }
  return parts
}

interface PartLimits {
  maxItems: number
  /** size of the items' JSON. A single item may be larger. */
  maxBytes?: number
}

/** Returns the protocol of a hello of any version; null for anything else. */
export const protocolOf = (data: ArrayBuffer): number | null =>
  anyHello.safeParse(jsonOf(data)).data?.protocol ?? null

/** Returns undefined if the data is too long or no JSON. */
function jsonOf(data: ArrayBuffer): unknown {
  if (data.byteLength > MAX_MESSAGE_TEXT_BYTES) return
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(data))
  } catch {
    return
  }
}
