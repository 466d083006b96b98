/*
 * Adds kinds of messages without changing the room, for the layers above and for programs that use
 * the library. Each kind has a name and a schema. Everything goes through the host, which also
 * passes on the kinds that it does not know.
 *
 *     const chat = room.channel('chat', z.string().max(200))
 *     chat.listen((text, from) => console.log(from, text))
 *     chat.send('Hello')
 */

import { z } from 'zod'
import type { PeerId } from '../wire/types.ts'
import { peerId } from './document.ts'
import { inParts } from './messages.ts'
import { Ration } from './ration.ts'
import type { Room } from './room.ts'

/** The part of standardschema.dev that is needed. Schemas of zod, Valibot and ArkType have it. */
interface StandardSchema<Value> {
  '~standard': { validate(value: unknown): Checked<Value> | Promise<Checked<Value>> }
}
type Checked<Value> =
  | { value: Value; issues?: undefined }
  | { issues: readonly { message: string }[] }

/** Checks what arrives. A function returns the value, or throws. */
export type Schema<Value> = StandardSchema<Value> | ((value: unknown) => Value)

/**
 * Asked on the host before a value is passed on. If it says no or throws, the sender is
 * disconnected.
 */
export type Admit<Value> = (value: Value) => Promise<boolean>

export interface Channel<Value> {
  /**
   * Sends JSON to one other tab, or to all. Messages of a tab arrive in order, but may be lost
   * while the host changes.
   * @throws RangeError if it is too large, or if this tab has sent too much
   */
  send(value: Value, to?: PeerId): void
  /** Returns a function that stops it. What does not fit the schema never arrives. */
  listen(listener: (value: Value, from: PeerId) => void): () => void
}

/** As JSON. With what is around it, this fits into a message. */
export const MAX_CHANNEL_BYTES = 480_000
/** For all channels of a tab together. */
const BYTES = { perSecond: 250_000, atOnce: 2_000_000 }
/** The least that a value counts, because each is work for every tab. */
const MIN_BYTES = 2_500
/**
 * Values are gathered for this long, so that the host does not flood the others when many tabs
 * send.
 */
const GATHER_MS = 60

const NAME = /^[\w.:-]{1,40}$/
const item = z.object({
  name: z.string().regex(NAME),
  value: z.unknown(),
  from: peerId,
  to: peerId.optional(),
})
const message = z.object({ type: z.literal('channels'), items: z.array(item).max(1_000) })
type Item = z.output<typeof item>

const bytesOf = (value: unknown) =>
  Math.max(MIN_BYTES, new TextEncoder().encode(JSON.stringify(value)).length)

export class NamedChannels {
  private readonly listeners = new Set<(item: Item) => void>()
  private waiting: Item[] = []
  private readonly own = new Ration(BYTES)
  /**
   * On the host. Tabs get twice their ration, because what a slow link has held up arrives at once.
   */
  private readonly rations = new Map<PeerId, Ration>()
  /** On the host, for the channels that have an `Admit`. */
  private readonly guards = new Map<string, (item: Item) => void>()

  constructor(private readonly room: Room) {
    room.onMessage((from, body) => this.receive(from, body))
    room.onLoss((id) => this.rations.delete(id))
  }

  /** @throws RangeError for a wrong name */
  open<Value>(name: string, schema: Schema<Value>, admit?: Admit<Value>): Channel<Value> {
    if (typeof name !== 'string' || !NAME.test(name))
      throw new RangeError(
        `name: got ${JSON.stringify(name)?.slice(0, 60)}; allowed: up to 40 letters, digits and . : - _`,
      )
    if (admit) this.guard(name, schema, admit)
    return {
      send: (value, to) => {
        const bytes = bytesOf(value)
        if (bytes > MAX_CHANNEL_BYTES)
          throw new RangeError(`value: got ${bytes} bytes of JSON; allowed: ${MAX_CHANNEL_BYTES}`)
        if (to !== undefined && !peerId.safeParse(to).success)
          throw new RangeError(
            `to: got ${JSON.stringify(to)?.slice(0, 60)}; allowed: the id of a tab`,
          )
        if (!this.own.take(bytes))
          throw new RangeError(
            `${name}: a tab may send ${BYTES.perSecond} bytes a second, and ${BYTES.perSecond / MIN_BYTES} values; wait a moment`,
          )
        // A copy, because the caller may change the value before it is sent.
        this.pass({
          name,
          value: JSON.parse(JSON.stringify(value ?? null)),
          from: this.room.selfId,
          to,
        })
      },
      listen: (listener) => {
        // Schemas may take their time, and the order must stay.
        let last = Promise.resolve()
        const take = (item: Item) => {
          if (item.name !== name) return
          const checking = checked(schema, item.value)
          const before = last
          last = Promise.all([checking, before]).then(([result]) => {
            // What the listener throws is its own bug, and must not end the channel.
            if (!result.issues)
              queueMicrotask(() => this.listeners.has(take) && listener(result.value, item.from))
          })
        }
        this.listeners.add(take)
        return () => void this.listeners.delete(take)
      },
    }
  }

  private receive(sender: PeerId, body: unknown): void {
    if ((body as { type?: unknown } | null)?.type !== 'channels') return
    const { room } = this
    const { data } = message.safeParse(body)
    if (!data) return room.banPeer(sender, 'it sent a message for a channel that makes no sense')
    if (!room.isHost) return data.items.forEach((item) => this.deliver(item))
    const ration =
      this.rations.get(sender) ??
      new Ration({ perSecond: 2 * BYTES.perSecond, atOnce: 2 * BYTES.atOnce })
    this.rations.set(sender, ration)
    // A tab that was host a moment ago may still pass on what others have sent.
    for (const item of data.items.filter(({ from }) => from === sender)) {
      const bytes = bytesOf(item.value)
      if (bytes > MAX_CHANNEL_BYTES || !ration.take(bytes))
        return room.banPeer(sender, 'it sent too much through a channel')
      const guard = this.guards.get(item.name)
      if (guard) guard(item)
      else this.accept(item)
    }
  }

  private guard<Value>(name: string, schema: Schema<Value>, admit: Admit<Value>): void {
    // One after the other, to keep the order.
    let last = Promise.resolve()
    this.guards.set(name, (item) => {
      last = last.then(async () => {
        const result = await checked(schema, item.value)
        if (!result.issues && (await admit(result.value).catch(() => false))) this.accept(item)
        else this.room.banPeer(item.from, `it sent a message for ${name} that makes no sense`)
      })
    })
  }

  private accept(item: Item): void {
    this.deliver(item)
    this.pass(item)
  }

  private deliver(item: Item): void {
    if (isFor(item, this.room.selfId)) for (const listener of this.listeners) listener(item)
  }

  private pass(item: Item): void {
    if (this.waiting.push(item) === 1) setTimeout(() => this.flush(), GATHER_MS)
  }

  private flush(): void {
    const { room, waiting } = this
    this.waiting = []
    const { hostId, tabs } = room.getState()
    const send = (to: PeerId, all: Item[]) => {
      for (const items of inParts(all, { maxItems: 1_000 }))
        room.send(to, { type: 'channels', items } satisfies z.input<typeof message>)
    }
    if (room.isHost)
      for (const { id } of tabs)
        send(
          id,
          waiting.filter((item) => isFor(item, id)),
        )
    else if (hostId) send(hostId, waiting)
  }
}

const isFor = ({ from, to }: Item, id: PeerId) => id !== from && (to ?? id) === id

async function checked<Value>(schema: Schema<Value>, value: unknown): Promise<Checked<Value>> {
  try {
    return '~standard' in schema
      ? await schema['~standard'].validate(value)
      : { value: schema(value) }
  } catch {
    return { issues: [] }
  }
}
