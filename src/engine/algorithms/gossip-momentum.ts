/*
 * Accelerated gossip by the heavy-ball method (Muthukrishnan, Ghosh and Schultz 1998). Each `mix`
 * also repeats a share theta of what the last one has added to the vector:
 *
 *     d = theta d + (mix(v) - v),   v = v + d
 *
 * The d of all workers sum to zero, so a vector keeps its mean, and nothing more is sent. With the
 * best theta, a graph with the spectral gap s mixes like one with sqrt(s).
 */

import type { VectorKind } from '../base/message.ts'
import type { Algorithm, AlgorithmDefinition, AlgorithmParts } from './types.ts'

export function withGossipMomentum(
  definition: AlgorithmDefinition,
  theta: number,
): AlgorithmDefinition {
  if (theta === 0) return definition
  const kinds = definition.compressible ?? []
  return {
    ...definition,
    create: (hyperparameters, parts) =>
      accelerate(definition.create(hyperparameters, parts), kinds, parts, theta),
  }
}

function accelerate(
  algorithm: Algorithm,
  kinds: readonly VectorKind[],
  { memory }: AlgorithmParts,
  theta: number,
): Algorithm {
  const momenta = kinds.map((kind) => ({
    kind,
    d: memory.vector(`gossip momentum of ${kind}`),
    before: memory.scratch(),
  }))
  return {
    ...algorithm,
    step: (context) =>
      algorithm.step({
        ...context,
        async mix(vectors) {
          const mixed = momenta.flatMap(({ kind, ...own }) =>
            vectors[kind] ? [{ v: vectors[kind], ...own }] : [],
          )
          for (const { v, before } of mixed) before.set(v)
          await context.mix(vectors)
          for (const { v, d, before } of mixed) d.set(v.add(theta, d)).add(-1, before)
        },
      }),
    async onRosterChange(context) {
      // Without the workers that have left, the momenta no longer sum to zero.
      for (const { d } of momenta) d.zero()
      await algorithm.onRosterChange(context)
    },
  }
}
