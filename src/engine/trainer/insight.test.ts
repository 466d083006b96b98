import { describe, expect, it } from 'vitest'
import { selectExamples } from '../data/shard.ts'
import { sampleBalanced, sampleUniformly } from './insight.ts'

const labels = Uint8Array.from({ length: 300 }, (_, i) => (i * i + 3 * i) % 7)
const counts = (positions: number[]) => {
  const byLabel = new Map<number, number>()
  for (const position of positions)
    byLabel.set(labels[position], (byLabel.get(labels[position]) ?? 0) + 1)
  return [...byLabel.values()]
}

describe('the choice of images to show', () => {
  it('takes equally many images of each class, up to one', () => {
    const classes = new Set(labels).size
    for (const count of [classes, classes + 2, 3 * classes - 1]) {
      const own = counts(sampleBalanced(labels, count, 5))
      expect(own).toHaveLength(classes)
      expect(Math.max(...own) - Math.min(...own)).toBe(count % classes === 0 ? 0 : 1)
    }
  })

  it('follows from the seed, by class, and never names an image twice', () => {
    const chosen = sampleBalanced(labels, 12, 5)
    expect(sampleBalanced(labels, 12, 5)).toEqual(chosen)
    expect(sampleBalanced(labels, 12, 6)).not.toEqual(chosen)
    expect(new Set(chosen).size).toBe(12)
    const classes = chosen.map((position) => labels[position])
    expect(classes).toEqual([...classes].sort((a, b) => a - b))
    expect(sampleUniformly(labels, 24, 5, 0)).not.toEqual(sampleUniformly(labels, 24, 5, 1))
    expect(new Set(sampleUniformly(labels, 24, 5, 0)).size).toBe(24)
  })

  it('takes all images if there are too few', () => {
    const few = Uint8Array.of(3, 1, 2)
    expect(sampleBalanced(few, 12, 1)).toEqual([1, 2, 0])
    expect(sampleUniformly(few, 24, 1, 0)).toEqual([1, 2, 0])
  })

  it('copies the images', () => {
    const labeled = { images: Uint8Array.of(1, 2, 3, 4, 5, 6), labels: Uint8Array.of(7, 8, 9) }
    expect(selectExamples(labeled, [2, 0])).toEqual({
      images: Uint8Array.of(5, 6, 1, 2),
      labels: Uint8Array.of(9, 7),
    })
  })
})
