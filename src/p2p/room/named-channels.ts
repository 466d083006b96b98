/*
 * Named channels add kinds of messages without changing the room's protocol, for other parts of the
 * lab and for programs that use the library. Each channel has a name and a schema. Everything is
 * relayed by the host, also for channels that it does not know.
 *
 *     const chat = room.channel('chat', z.string().max(200))
 *     chat.listen((text, from) => console.log(from, text))
 *     chat.send('Hello')
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'
import { peerIdSchema } from './document.ts'
import { splitIntoMessageBatches } from './messages.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { RoomState } from './room-state.ts'

/** The part of `Room` through which named channels send and receive. */
interface RoomMessaging {
  readonly selfId: PeerId
  readonly isHost: boolean
  getState(): RoomState
  send(to: PeerId, body: unknown): void
  onMessage(handler: (from: PeerId, body: unknown) => void): void
  onLoss(handler: (id: PeerId) => void): void
  banPeer(peer: PeerId, violation: string): void
}

/** The part of standardschema.dev that is needed. Schemas of zod, Valibot and ArkType have it. */
interface StandardSchema<Value> {
  '~standard': {
    validate(value: unknown): ValidationResult<Value> | Promise<ValidationResult<Value>>
  }
}
type ValidationResult<Value> =
  { value: Value; issues?: undefined } | { issues: readonly { message: string }[] }

/** Validates incoming values. A plain function returns the value, or throws. */
export type Schema<Value> = StandardSchema<Value> | ((value: unknown) => Value)

/**
 * Runs on the host before a value is relayed. If it resolves with false or rejects, the sender is
 * disconnected.
 */
export type RelayCheck<Value> = (value: Value) => Promise<boolean>

export interface Channel<Value> {
  /**
   * Sends JSON to one other tab, or to all. Messages of a tab arrive in order, but may be lost
   * while the host changes.
   * @throws RangeError if it is too large, or if this tab has sent too much
   */
  send(value: Value, to?: PeerId): void
  /** Returns a function that removes the listener. Values that fail the schema are dropped. */
  listen(listener: (value: Value, from: PeerId) => void): () => void
}

/** The largest size of a value's JSON. With its envelope, this fits into a control message. */
const MAX_CHANNEL_VALUE_BYTES = 480_000
/** The rate limit in bytes, for all channels of a tab together. */
const BYTE_LIMITS = { perSecond: 250_000, burst: 2_000_000 }
/** A smaller value still counts this much against the limit, because each is work for every tab. */
const MIN_CHARGED_BYTES = 2_500
/**
 * Values are batched for this long, so that the host does not flood the others when many tabs send.
 */
const BATCH_DELAY_MS = 60
const MAX_ITEMS_PER_MESSAGE = 1_000

const CHANNEL_NAME_PATTERN = /^[\w.:-]{1,40}$/
const itemSchema = z.object({
  name: z.string().regex(CHANNEL_NAME_PATTERN),
  value: z.unknown(),
  from: peerIdSchema,
  to: peerIdSchema.optional(),
})
const messageSchema = z.object({
  type: z.literal('channels'),
  items: z.array(itemSchema).max(MAX_ITEMS_PER_MESSAGE),
})
type ChannelItem = z.output<typeof itemSchema>

const countChargedBytes = (value: unknown) =>
  Math.max(MIN_CHARGED_BYTES, new TextEncoder().encode(JSON.stringify(value)).length)

export class NamedChannels {
  private readonly listeners = new Set<(item: ChannelItem) => void>()
  private outbox: ChannelItem[] = []
  private readonly ownRateLimiter = new RateLimiter(BYTE_LIMITS)
  /**
   * The host's rate limiter for each tab. It allows twice the sender's limit, because what a slow
   * link has held up arrives at once.
   */
  private readonly rateLimiters = new Map<PeerId, RateLimiter>()
  /** The host's checks by channel name, for the channels that were opened with a `RelayCheck`. */
  private readonly relayChecks = new Map<string, (item: ChannelItem) => void>()

  constructor(private readonly room: RoomMessaging) {
    room.onMessage((from, body) => this.receive(from, body))
    room.onLoss((id) => this.rateLimiters.delete(id))
  }

  /** @throws RangeError for an invalid name */
  open<Value>(name: string, schema: Schema<Value>, mayRelay?: RelayCheck<Value>): Channel<Value> {
    if (typeof name !== 'string' || !CHANNEL_NAME_PATTERN.test(name))
      throw new RangeError(
        `name: got ${JSON.stringify(name)?.slice(0, 60)}; allowed: up to 40 letters, digits and . : - _`,
      )
    if (mayRelay) this.addRelayCheck(name, schema, mayRelay)
    return {
      send: (value, to) => {
        const bytes = countChargedBytes(value)
        if (bytes > MAX_CHANNEL_VALUE_BYTES)
          throw new RangeError(
            `value: got ${bytes} bytes of JSON; allowed: ${MAX_CHANNEL_VALUE_BYTES}`,
          )
        if (to !== undefined && !peerIdSchema.safeParse(to).success)
          throw new RangeError(
            `to: got ${JSON.stringify(to)?.slice(0, 60)}; allowed: the id of a tab`,
          )
        if (!this.ownRateLimiter.tryTake(bytes))
          throw new RangeError(
            `${name}: a tab may send ${BYTE_LIMITS.perSecond} bytes a second, and ${BYTE_LIMITS.perSecond / MIN_CHARGED_BYTES} values; wait a moment`,
          )
        // The value is copied, because the caller may change it before it is sent.
        this.enqueue({
          name,
          value: JSON.parse(JSON.stringify(value ?? null)),
          from: this.room.selfId,
          to,
        })
      },
      listen: (listener) => {
        // Validation may be asynchronous, so the values are chained to keep their order.
        let previousItemDone = Promise.resolve()
        const onItem = (item: ChannelItem) => {
          if (item.name !== name) return
          const validation = validate(schema, item.value)
          previousItemDone = Promise.all([validation, previousItemDone]).then(([result]) => {
            // The listener runs outside of the chain, so that an exception in it does not end the
            // channel.
            if (!result.issues)
              queueMicrotask(() => this.listeners.has(onItem) && listener(result.value, item.from))
          })
        }
        this.listeners.add(onItem)
        return () => void this.listeners.delete(onItem)
      },
    }
  }

  private receive(sender: PeerId, body: unknown): void {
    if ((body as { type?: unknown } | null)?.type !== 'channels') return
    const { room } = this
    const { data: message } = messageSchema.safeParse(body)
    if (!message) return room.banPeer(sender, 'it sent a message for a channel that makes no sense')
    if (!room.isHost) return message.items.forEach((item) => this.deliver(item))
    const rateLimiter =
      this.rateLimiters.get(sender) ??
      new RateLimiter({ perSecond: 2 * BYTE_LIMITS.perSecond, burst: 2 * BYTE_LIMITS.burst })
    this.rateLimiters.set(sender, rateLimiter)
    // Items whose `from` names another tab are skipped, but the sender is not banned: it may have
    // been host a moment ago, and still be relaying them.
    for (const item of message.items.filter(({ from }) => from === sender)) {
      const bytes = countChargedBytes(item.value)
      if (bytes > MAX_CHANNEL_VALUE_BYTES || !rateLimiter.tryTake(bytes))
        return room.banPeer(sender, 'it sent too much through a channel')
      const checkAndRelay = this.relayChecks.get(item.name)
      if (checkAndRelay) checkAndRelay(item)
      else this.deliverAndRelay(item)
    }
  }

  private addRelayCheck<Value>(
    name: string,
    schema: Schema<Value>,
    mayRelay: RelayCheck<Value>,
  ): void {
    // Items are checked one after the other, to keep their order.
    let previousItemDone = Promise.resolve()
    this.relayChecks.set(name, (item) => {
      previousItemDone = previousItemDone.then(async () => {
        const result = await validate(schema, item.value)
        if (!result.issues && (await mayRelay(result.value).catch(() => false)))
          this.deliverAndRelay(item)
        else this.room.banPeer(item.from, `it sent a message for ${name} that makes no sense`)
      })
    })
  }

  private deliverAndRelay(item: ChannelItem): void {
    this.deliver(item)
    this.enqueue(item)
  }

  private deliver(item: ChannelItem): void {
    if (isAddressedTo(item, this.room.selfId)) for (const listener of this.listeners) listener(item)
  }

  private enqueue(item: ChannelItem): void {
    if (this.outbox.push(item) === 1) setTimeout(() => this.flush(), BATCH_DELAY_MS)
  }

  private flush(): void {
    const { room, outbox } = this
    this.outbox = []
    const { hostId, tabs } = room.getState()
    const send = (to: PeerId, allItems: ChannelItem[]) => {
      for (const items of splitIntoMessageBatches(allItems, { maxItems: MAX_ITEMS_PER_MESSAGE }))
        room.send(to, { type: 'channels', items } satisfies z.input<typeof messageSchema>)
    }
    if (room.isHost)
      for (const { id } of tabs)
        send(
          id,
          outbox.filter((item) => isAddressedTo(item, id)),
        )
    else if (hostId) send(hostId, outbox)
  }
}

/** Returns whether an item is addressed to this tab. Without `to`, it is for all but its sender. */
const isAddressedTo = ({ from, to }: ChannelItem, id: PeerId) => id !== from && (to ?? id) === id

async function validate<Value>(
  schema: Schema<Value>,
  value: unknown,
): Promise<ValidationResult<Value>> {
  try {
    return '~standard' in schema
      ? await schema['~standard'].validate(value)
      : { value: schema(value) }
  } catch {
    return { issues: [] }
  }
}
