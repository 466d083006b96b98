/*
 * The control messages that tabs exchange about their room, and their JSON encoding. Everything
 * that arrives is validated here first, because anybody may send anything. All keys are wire names.
 *
 * The *document* is the room's shared state, which only the host writes. The browser that has
 * locked a room is its *owner*, and while the owner is away, another tab is *interim host* (lock.ts).
 */

import { z } from 'zod'
import {
  documentDiffSchema,
  documentSchema,
  MAX_NAME_LENGTH,
  peerIdSchema,
  tabSchema,
} from './document.ts'

/** Must be increased whenever two versions would misunderstand each other. */
export const ROOM_PROTOCOL = 35
/** Largest size of a message's JSON in bytes. Larger ones are neither sent nor read. */
export const MAX_MESSAGE_TEXT_BYTES = 512 * 1024
/** Largest size of a message from a peer that has not yet proved that it knows the secret. */
export const MAX_HELLO_BYTES = 1024

const macSchema = z.string().regex(/^[0-9a-f]{64}$/)
const reasonSchema = z.string().max(300)

/*
 * Pages of other versions may be in the room as long as they have the same protocol. So fields that
 * a page does not know are ignored, and so are messages of kinds that it does not know. Wrong
 * values of known fields are refused.
 */
const roomMessageSchema = z.discriminatedUnion('type', [
  /**
   * Sent by both sides as soon as a channel opens. Nothing else is read before a valid proof. Every
   * version must keep `type` and `protocol`, from which both sides learn who has to reload.
   */
  z.strictObject({
    type: z.literal('hello'),
    protocol: z.int(),
    id: peerIdSchema,
    nonce: z.string().regex(/^[0-9a-f]{32}$/),
  }),
  /**
   * Proves knowledge of the room's secret. `bound` is a MAC that also covers the channel's
   * certificates (channel binding), which rules out a man in the middle.
   */
  z.strictObject({ type: z.literal('proof'), mac: macSchema, bound: macSchema }),

  // From a tab to its host.
  /**
   * Asks the host for admission.
   * - `tab`: the sender's entry for the document.
   * - `report`: application data that is meant only for the host.
   * - `term`: the election term of the sender's document.
   * - `tabs`: the number of tabs that the sender brings along, including itself.
   * - `claim`: the secret with which a returning host or owner gets the role back. The document
   *   holds its hash.
   * - `former`: proves which id the tab had before its reload. That id is the hash of this secret.
   * - `called`: the tab's name before its reload, or empty.
   *
   * The host of another room with the same name also sends this message, to merge the two rooms:
   * - `lockedBy`: if its room is locked, the hash of the owner's secret.
   * - `run`: if its room is training, the id of the run.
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
   * Updates the sender's own entry in the document, `tab`, which all tabs receive. Its `report` is
   * application data that only the host receives.
   */
  z.object({ type: z.literal('tab'), tab: tabSchema, report: z.unknown() }),

  // From the host.
  /**
   * The whole document. `pass` is a secret token that the owner gives to the receiver alone. The
   * owner later proves with it who it is, if it has to send that tab a `recall`.
   */
  z.object({ type: z.literal('document'), document: documentSchema, pass: macSchema.optional() }),
  z.object({ type: z.literal('changes'), changes: documentDiffSchema }),
  /** With `final`, the tab may not join again. */
  z.object({ type: z.literal('removed'), reason: reasonSchema, final: z.boolean() }),
  /** The sender is not, or is no longer, the host of the room. The host is `to`. */
  z.object({ type: z.literal('moved'), to: peerIdSchema }),
  /**
   * Answers the `join` of another room's host that has a run under way: the two rooms cannot merge
   * now, and stay apart (merging.ts).
   */
  z.object({ type: z.literal('apart') }),

  // Between a tab and its host, either way.
  /** An application message, whose receiver must validate `body`. */
  z.object({ type: z.literal('app'), body: z.unknown() }),

  // Between any two.
  /**
   * The reloaded owner calls a tab back, because the interim host has not returned the role.
   * `proof` shows that the owner knows the tab's `pass` (recall.ts). A tab that agrees to return
   * answers `recalled`, and joins the owner.
   */
  z.object({ type: z.literal('recall'), proof: macSchema }),
  z.object({ type: z.literal('recalled') }),
  z.object({ type: z.literal('bye') }),
])

export type RoomMessage = z.output<typeof roomMessageSchema>

/** The fields of a hello that can be read before its version is known. */
const anyHelloSchema = z.looseObject({ type: z.literal('hello'), protocol: z.int() })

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
  roomMessageSchema.safeParse(parseJson(data)).data ?? null

/** Returns whether this is a control message of a type that only other versions know. */
export const isUnknownRoomMessage = (data: ArrayBuffer): boolean =>
  hasUnknownType(roomMessageSchema, parseJson(data))

/** Returns whether a message's `type` is a string that this discriminated union does not list. */
export function hasUnknownType(
  { options }: { options: readonly { shape: { type: z.ZodLiteral<string> } }[] },
  message: unknown,
): boolean {
  const type =
    typeof message === 'object' && message !== null && 'type' in message ? message.type : undefined
  return typeof type === 'string' && !options.some(({ shape }) => shape.type.value === type)
}

/**
 * Splits a list into batches that each fit into a message, with room for the envelope. The default
 * size is as large as it can be without holding up other messages for long.
 */
export function splitIntoMessageBatches<T>(
  items: readonly T[],
  { maxItems, maxBytes = MAX_MESSAGE_TEXT_BYTES / 4 }: BatchLimits,
): T[][] {
  const batches: T[][] = []
  let batchBytes = 0
  for (const item of items) {
    // The extra byte is the comma between two items.
    const itemBytes = new TextEncoder().encode(JSON.stringify(item)).length + 1
    const lastBatch = batches.at(-1)
    if (!lastBatch || lastBatch.length === maxItems || batchBytes + itemBytes > maxBytes) {
      batches.push([])
      batchBytes = 0
    }
    batches[batches.length - 1].push(item)
    batchBytes += itemBytes
  }
  return batches
}

interface BatchLimits {
  maxItems: number
  /** The size of the items' JSON. A single item may be larger. */
  maxBytes?: number
}

/** Returns the protocol of a hello of any version; null for anything else. */
export const readHelloProtocol = (data: ArrayBuffer): number | null =>
  anyHelloSchema.safeParse(parseJson(data)).data?.protocol ?? null

/** Returns undefined if the data is too long or is not JSON. */
function parseJson(data: ArrayBuffer): unknown {
  if (data.byteLength > MAX_MESSAGE_TEXT_BYTES) return
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(data))
  } catch {
    return
  }
}
