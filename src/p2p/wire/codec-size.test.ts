import { expect, test } from 'vitest'
import { chooseArrayCoding } from './codec.ts'
import { createUniformRandom, randomMessage } from './messages.fixture.ts'

/** Number of parameters of ResNet20. */
const SIZE = 272_474

/** Returns log2 of n!, by Stirling's series. */
function log2Factorial(n: number): number {
  if (n < 2) return 0
  return (n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n)) / Math.LN2
}

/**
 * Returns the fewest bits that k values at random positions need: 32 for each value, and log2
 * C(size, k) for the positions.
 */
function boundBits(k: number, size: number): number {
  return 32 * k + log2Factorial(size) - log2Factorial(k) - log2Factorial(size - k)
}

/** Largest accepted excess over that bound. Measured: 0.07 % (k/d = 0.01) to 0.35 % (0.0005). */
const REACHED = 0.004

test.each([0.0005, 0.001, 0.0025, 0.005, 0.01, 0.02, 0.03, 0.05])(
  'k/d = %s at random: within four thousandths of the information-theoretic bound',
  (density) => {
    for (const seed of [1, 2, 3]) {
      const message = randomMessage('sparse', SIZE, density, createUniformRandom(seed))
      const { codec, bytes } = chooseArrayCoding(message)
      const excess = (8 * bytes) / boundBits(Math.round(density * SIZE), SIZE) - 1
      expect(codec).toBe('rice')
      expect(excess).toBeGreaterThan(0)
      expect(excess).toBeLessThan(REACHED)
    }
  },
)
