/*
 * Secure aggregation: averages in which nobody sees what a single worker sent (Bonawitz et al.
 * 2017, Practical secure aggregation). Each two partners agree on a key, from which both compute
 * the same random numbers, the mask. The lower rank adds the mask to what it sends; the higher one
 * subtracts it. So one worker's part looks like noise, and in the sum of all parts the masks cancel
 * out.
 *
 * To make them cancel exactly, values are sent in fixed point (fixed-point.ts).
 */

import type { Message } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import type { Aggregation } from './average.ts'
import { ExchangeError } from './exchange-errors.ts'
import {
  addTo,
  asFloats,
  createFixedPointMean,
  splitIntoWords,
  UNIT,
  WORDS_PER_VALUE,
} from './fixed-point.ts'
import { listGatherPartners } from './gather.ts'
import {
  addressToEach,
  createDenseArray,
  expectLike,
  getDenseValues,
  listOtherRanks,
  type Round,
} from './round.ts'
import { averageInSlices } from './slices.ts'

/** Larger values are reduced to this one, because the sum over 128 workers must stay below 2^31. */
const MAX_MAGNITUDE = 2 ** 24
/** Length of an uncompressed point of the curve P-256. */
const PUBLIC_KEY_BYTES = 65

/** The secret shared with each partner in a roster, by the partner's rank. */
type Secrets = ReadonlyMap<number, CryptoKey>

/** One worker's part in these averages. Keys are new in every roster, and masks in every round. */
export class SecureAggregation {
  private agreed: { roster: number; secrets: Secrets } | null = null

  /**
   * Returns the mean of each array over all workers, or over the ranks given. The arrays must be
   * dense, or have the same blocks on all workers. With `server`, all parts are sent to rank 0.
   * Otherwise the mean is computed in slices (slices.ts), because no worker can use a single part
   * anyway.
   */
  async average(
    round: Round,
    arrays: readonly FrameArray[],
    aggregation: Aggregation,
    ranks?: readonly number[],
    isPublic = false,
  ): Promise<Message[]> {
    // With two workers, each could subtract its own part from the sum and see the other's.
    const contributorCount = isPublic || !ranks ? round.size : ranks.length
    if (contributorCount < 3)
      throw new ExchangeError(
        'too-few-to-hide',
        `secure sums need at least 3 workers, and only ${contributorCount === 1 ? '1 is' : `${contributorCount} are`} left`,
      )
    const takesPart = !ranks || ranks.includes(round.rank)
    const parts = arrays.map(({ kind, message }) => ({
      kind,
      words: encodeContribution(getMaskableValues(message), takesPart),
    }))
    await this.addMasks(
      round,
      parts.map(({ words }) => words),
    )
    const count = ranks?.length ?? round.size
    const sent = parts.map(({ kind, words }) => createDenseArray(kind, asFloats(words)))
    const means = await (aggregation === 'server'
      ? averageAtServer(round, sent, count)
      : averageInSlices(round, sent, WORDS_PER_VALUE, createFixedPointMean(count)))
    return arrays.map(({ message }, a) => ({ ...message, values: means[a] }) as Message)
  }

  /** Adds this worker's masks for the round. */
  private async addMasks(round: Round, parts: readonly Uint32Array[]): Promise<void> {
    const { roster, number, rank } = round
    if (this.agreed?.roster !== roster)
      this.agreed = { roster, secrets: await agreeOnSecrets(round) }
    const zeros = new Uint8Array(parts.reduce((sum, part) => sum + part.byteLength, 0))
    for (const [partner, secret] of this.agreed.secrets) {
      // `view` is the roster, in the words of earlier releases, which must compute the same mask.
      const mask = await randomBytes(secret, `mask of round ${number} in view ${roster}`, zeros)
      let offset = 0
      for (const part of parts) {
        addTo(part, new Uint32Array(mask, offset, part.length), rank < partner ? 1 : -1)
        offset += part.byteLength
      }
    }
  }
}

/**
 * Agrees on a secret with each partner. Public keys are sent over the partners' own channels, whose
 * ends have proved who they are (room/session.ts), and never through the host, which could read
 * along if it replaced them. The graph of partners is connected, so with more than eight workers
 * not every two need a common secret.
 */
async function agreeOnSecrets(round: Round): Promise<Secrets> {
  const { subtle } = globalThis.crypto
  if (!subtle)
    throw new ExchangeError(
      'no-cryptography',
      'secure sums need a page opened with https, or on localhost: browsers encrypt only there',
    )
  const curve = { name: 'ECDH', namedCurve: 'P-256' }
  const own = await subtle.generateKey(curve, false, ['deriveBits'])
  const publicKey = createDenseArray(
    'evaluation',
    Float32Array.from(new Uint8Array(await subtle.exportKey('raw', own.publicKey))),
  )
  const partners = listGatherPartners(round.rank, round.size).sort((a, b) => a - b)
  const expect = [{ kind: 'evaluation', size: PUBLIC_KEY_BYTES, form: 'float32' }] as const
  const arrived = await round.exchange({
    send: addressToEach(partners, [publicKey]),
    from: partners,
    expect,
  })
  const secrets = await Promise.all(
    [...arrived].map(async ([partner, [array]]) => {
      const theirs = await subtle.importKey(
        'raw',
        Uint8Array.from(getDenseValues(array)),
        curve,
        false,
        [],
      )
      const shared = await subtle.deriveBits({ name: 'ECDH', public: theirs }, own.privateKey, 256)
      return [partner, await subtle.importKey('raw', shared, 'HKDF', false, ['deriveKey'])] as const
    }),
  )
  return new Map(secrets)
}

/**
 * Returns as many bytes as there are zeros. They are the same for both owners of the secret, and
 * differ for each purpose.
 */
async function randomBytes(
  secret: CryptoKey,
  purpose: string,
  zeros: Uint8Array<ArrayBuffer>,
): Promise<ArrayBuffer> {
  const { subtle } = globalThis.crypto
  const derivation = {
    name: 'HKDF',
    hash: 'SHA-256',
    salt: new Uint8Array(),
    info: new TextEncoder().encode(purpose),
  }
  const key = await subtle.deriveKey(derivation, secret, { name: 'AES-CTR', length: 128 }, false, [
    'encrypt',
  ])
  return subtle.encrypt({ name: 'AES-CTR', counter: new Uint8Array(16), length: 64 }, key, zeros)
}

async function averageAtServer(
  round: Round,
  own: FrameArray[],
  count: number,
): Promise<Float32Array[]> {
  const others = listOtherRanks(round)
  if (round.rank === 0) {
    const arrived = await round.exchange({ send: new Map(), from: others, expect: expectLike(own) })
    const means = own.map((array, a) =>
      createFixedPointMean(count)([array, ...[...arrived.values()].map((part) => part[a])]),
    )
    const answer = own.map(({ kind }, a) => createDenseArray(kind, means[a]))
    await round.exchange({ send: addressToEach(others, answer), from: [], expect: [] })
    return means
  }
  await round.exchange({ send: addressToEach([0], own), from: [], expect: [] })
  const expect = expectLike(own).map((array) => ({ ...array, size: array.size / WORDS_PER_VALUE }))
  const arrived = await round.exchange({ send: new Map(), from: [0], expect })
  return (arrived.get(0) ?? []).map((array) => getDenseValues(array).slice())
}

function getMaskableValues(message: Message): Float32Array {
  if (message.kind === 'dense' || message.kind === 'blocks') return message.values
  throw new TypeError(
    `expected values at positions that all workers share, got a ${message.kind} message`,
  )
}

/** Returns the values as words, or zeros for a worker that does not take part. */
const encodeContribution = (values: Float32Array, takesPart: boolean): Uint32Array =>
  splitIntoWords(
    Float64Array.from(values, (value) =>
      takesPart ? Math.round(Math.max(-MAX_MAGNITUDE, Math.min(MAX_MAGNITUDE, value)) * UNIT) : 0,
    ),
  )
