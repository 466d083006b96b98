/*
 * A round without values, for simulated workers whose vectors are on one GPU and are combined
 * there. Workers wait for each other as in any round, and count the bytes that the vectors would
 * take, but each frame carries only a token.
 */

import type { VectorKind } from '../../engine/index.ts'
import type { FrameArray } from '../wire/frame.ts'
import { addressToEach, createDenseArray, expectLike, listOtherRanks, type Round } from './round.ts'

const token = [createDenseArray('evaluation', new Float32Array(1))]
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

/** Returns the round for placeholders. */
export const createDryRound = (round: Round): Round => ({
  ...round,
  async exchange({ send, from, expect }) {
    await round.exchange({
      send: addressToEach([...send.keys()], token),
      from,
      expect: expectLike(token),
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

/** The frames of an average through a server, as in average.ts. */
export async function exchangeWithServer(
  round: Round,
  arrays: FrameArray[],
  ranks?: readonly number[],
): Promise<void> {
  const takesPart = (rank: number) => ranks?.includes(rank) ?? true
  const [clients, server] = round.rank === 0 ? [listOtherRanks(round), []] : [[], [0]]
  await round.exchange({
    send: addressToEach(takesPart(round.rank) ? server : [], arrays),
    from: clients.filter(takesPart),
    expect: null,
  })
  await round.exchange({ send: addressToEach(clients, arrays), from: server, expect: null })
}
