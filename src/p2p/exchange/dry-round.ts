/*
 * A *dry round* is an exchange without values, for simulated workers whose vectors are on one GPU
 * and are combined there. Workers wait for each other as in any round, and count the bytes that the
 * vectors would take. But each message carries only a token.
 */

import type { VectorKind } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import { addressToEach, createDenseArray, expectLike, listOtherRanks, type Round } from './round.ts'

const tokenArrays = [createDenseArray('evaluation', new Float32Array(1))]
const NO_VALUES = new Float32Array()

/** A dense float32 array of which only the size is known. */
export const createPlaceholder = ({
  kind,
  size,
}: {
  kind: VectorKind
  size: number
}): FrameArray => ({
  kind,
  message: { kind: 'dense', size, values: NO_VALUES },
})

/**
 * Wraps a round so that it sends tokens in place of arrays. For each sender, it returns
 * placeholders of the arrays that `expect` describes.
 */
export const createDryRound = (round: Round): Round => ({
  ...round,
  async exchange({ send, from, expect }) {
    await round.exchange({
      send: addressToEach([...send.keys()], tokenArrays),
      from,
      expect: expectLike(tokenArrays),
      countedAs: [...send.values()],
    })
    return new Map(
      from.map((rank) => [
        rank,
        typeof expect === 'function' ? expect(rank).map(createPlaceholder) : [],
      ]),
    )
  },
})

/**
 * Sends the messages of an average through a server (rank 0): first to the server, then back. See
 * average.ts.
 */
export async function exchangeWithServer(
  round: Round,
  arrays: FrameArray[],
  participatingRanks?: readonly number[],
): Promise<void> {
  const takesPart = (rank: number) => participatingRanks?.includes(rank) ?? true
  const isServer = round.rank === 0
  const clientRanks = isServer ? listOtherRanks(round) : []
  const serverRanks = isServer ? [] : [0]
  await round.exchange({
    send: addressToEach(takesPart(round.rank) ? serverRanks : [], arrays),
    from: clientRanks.filter(takesPart),
    expect: null,
  })
  await round.exchange({
    send: addressToEach(clientRanks, arrays),
    from: serverRanks,
    expect: null,
  })
}
