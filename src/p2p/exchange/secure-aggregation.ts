/*
 * Secure aggregation: averages in which nobody sees what a single worker sent (Bonawitz et al.
 * 2017, Practical secure aggregation). Each two partners agree on a key, from which both compute
 * the same random numbers, the *mask*. The lower rank adds the mask to what it sends, and the
 * higher one subtracts it. So one worker's contribution looks like noise, and in the sum the masks
 * cancel out. To make them cancel exactly, values are sent in fixed point (fixed-point.ts).
 *
 * A *roster* is a numbered version of the list of workers.
 */

import type { Message } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import type { Aggregation } from './average.ts'
import { ExchangeError } from './exchange-errors.ts'
import {
  addFixedPoint,
  asFloats,
  createFixedPointMean,
  FIXED_POINT_SCALE,
  splitIntoWords,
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
const SECRET_BITS = 256
/** No secret key can be exported from the browser's cryptography. */
const IS_EXTRACTABLE = false

/** The secret shared with each partner in a roster, by the partner's rank. */
type Secrets = ReadonlyMap<number, CryptoKey>

/** One worker's part in these averages. Keys are new in every roster, and masks in every round. */
export class SecureAggregation {
  private keyAgreement: { roster: number; secrets: Secrets } | null = null

  /**
   * Returns the mean of each array over all workers, or over the ranks given. The arrays must be
   * dense, or have the same blocks on all workers. If `aggregation` is `server`, all contributions
   * are sent to rank 0. Otherwise each worker averages one slice (slices.ts), because no worker can
   * use a single masked contribution anyway.
   * @param isPublic whether all workers know the values anyway, so that fewer than three ranks may
   * contribute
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
    const divisor = ranks?.length ?? round.size
    const maskedArrays = parts.map(({ kind, words }) => createDenseArray(kind, asFloats(words)))
    const means = await (aggregation === 'server'
      ? averageAtServer(round, maskedArrays, divisor)
      : averageInSlices(round, maskedArrays, WORDS_PER_VALUE, createFixedPointMean(divisor)))
    return arrays.map(
      ({ message }, arrayIndex) => ({ ...message, values: means[arrayIndex] }) as Message,
    )
  }

  /** Adds this worker's masks for the round. */
  private async addMasks(round: Round, parts: readonly Uint32Array[]): Promise<void> {
    const { roster, number: roundNumber, rank } = round
    if (this.keyAgreement?.roster !== roster)
      this.keyAgreement = { roster, secrets: await agreeOnSecrets(round) }
    const zeros = new Uint8Array(parts.reduce((sum, part) => sum + part.byteLength, 0))
    for (const [partner, secret] of this.keyAgreement.secrets) {
      // The text must not change, because all releases must derive the same mask. "view" means
      // roster.
      const mask = await deriveKeystream(
        secret,
        `mask of round ${roundNumber} in view ${roster}`,
        zeros,
      )
      let offset = 0
      for (const part of parts) {
        addFixedPoint(part, new Uint32Array(mask, offset, part.length), rank < partner ? 1 : -1)
        offset += part.byteLength
      }
    }
  }
}

/**
 * Agrees on a secret with each partner, by Diffie-Hellman. Public keys go over the partners' own
 * authenticated channels (room/session.ts). They never go through the room's host, which could
 * replace them and read along. With more than eight workers, not every two are partners; it is
 * enough that the graph of partners is connected.
 */
async function agreeOnSecrets(round: Round): Promise<Secrets> {
  const { subtle } = globalThis.crypto
  if (!subtle)
    throw new ExchangeError(
      'no-cryptography',
      'secure sums need a page opened with https, or on localhost: browsers encrypt only there',
    )
  const curve = { name: 'ECDH', namedCurve: 'P-256' }
  const ownKeyPair = await subtle.generateKey(curve, IS_EXTRACTABLE, ['deriveBits'])
  // Frames carry arrays of floats, so each byte of the key is sent as one float.
  const publicKey = createDenseArray(
    'evaluation',
    Float32Array.from(new Uint8Array(await subtle.exportKey('raw', ownKeyPair.publicKey))),
  )
  const partners = listGatherPartners(round.rank, round.size).sort((a, b) => a - b)
  const expect = [{ kind: 'evaluation', size: PUBLIC_KEY_BYTES, form: 'float32' }] as const
  const receivedFrames = await round.exchange({
    send: addressToEach(partners, [publicKey]),
    from: partners,
    expect,
  })
  const secrets = await Promise.all(
    [...receivedFrames].map(async ([partner, [array]]) => {
      const partnerPublicKey = await subtle.importKey(
        'raw',
        Uint8Array.from(getDenseValues(array)),
        curve,
        IS_EXTRACTABLE,
        [],
      )
      const sharedSecret = await subtle.deriveBits(
        { name: 'ECDH', public: partnerPublicKey },
        ownKeyPair.privateKey,
        SECRET_BITS,
      )
      return [
        partner,
        await subtle.importKey('raw', sharedSecret, 'HKDF', IS_EXTRACTABLE, ['deriveKey']),
      ] as const
    }),
  )
  return new Map(secrets)
}

/**
 * Derives pseudorandom bytes by encrypting `zeros` with AES-CTR. They are the same for both owners
 * of the secret, and differ for each purpose.
 */
async function deriveKeystream(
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
  const key = await subtle.deriveKey(
    derivation,
    secret,
    { name: 'AES-CTR', length: 128 },
    IS_EXTRACTABLE,
    ['encrypt'],
  )
  return subtle.encrypt({ name: 'AES-CTR', counter: new Uint8Array(16), length: 64 }, key, zeros)
}

async function averageAtServer(
  round: Round,
  ownArrays: FrameArray[],
  divisor: number,
): Promise<Float32Array[]> {
  const others = listOtherRanks(round)
  if (round.rank === 0) {
    const receivedFrames = await round.exchange({
      send: new Map(),
      from: others,
      expect: expectLike(ownArrays),
    })
    const means = ownArrays.map((array, arrayIndex) =>
      createFixedPointMean(divisor)([
        array,
        ...[...receivedFrames.values()].map((part) => part[arrayIndex]),
      ]),
    )
    const answer = ownArrays.map(({ kind }, arrayIndex) =>
      createDenseArray(kind, means[arrayIndex]),
    )
    await round.exchange({ send: addressToEach(others, answer), from: [], expect: [] })
    return means
  }
  await round.exchange({ send: addressToEach([0], ownArrays), from: [], expect: [] })
  const expect = expectLike(ownArrays).map((array) => ({
    ...array,
    size: array.size / WORDS_PER_VALUE,
  }))
  const receivedFrames = await round.exchange({ send: new Map(), from: [0], expect })
  return (receivedFrames.get(0) ?? []).map((array) => getDenseValues(array).slice())
}

function getMaskableValues(message: Message): Float32Array {
  if (message.kind === 'dense' || message.kind === 'blocks') return message.values
  throw new TypeError(
    `expected values at positions that all workers share, got a ${message.kind} message`,
  )
}

/**
 * Returns the values in fixed point, split into 32-bit words, or zeros for a worker that does not
 * take part.
 */
const encodeContribution = (values: Float32Array, takesPart: boolean): Uint32Array =>
  splitIntoWords(
    Float64Array.from(values, (value) =>
      takesPart
        ? Math.round(Math.max(-MAX_MAGNITUDE, Math.min(MAX_MAGNITUDE, value)) * FIXED_POINT_SCALE)
        : 0,
    ),
  )
