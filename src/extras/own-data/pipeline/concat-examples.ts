import { concatBytes } from '@noble/hashes/utils.js'
import type { Examples } from '../../../engine/index.ts'

export function concatExamples(parts: readonly Examples[]): Examples {
  if (parts.length === 1) return parts[0]
  const concatField = (
    name: 'images' | 'labels' | 'fingerprints' | 'contentHashes' | 'embeddings',
  ) => concatBytes(...parts.flatMap((part) => part[name] ?? []))
  return {
    images: concatField('images'),
    labels: concatField('labels'),
    ...(parts[0].embeddings && { embeddings: concatField('embeddings') }),
    ...(parts[0].fingerprints && { fingerprints: concatField('fingerprints') }),
    ...(parts[0].contentHashes && { contentHashes: concatField('contentHashes') }),
    ...(parts[0].targets && {
      targets: Float32Array.from(parts.flatMap(({ targets = [] }) => [...targets])),
    }),
  }
}
