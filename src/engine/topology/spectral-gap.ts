import { LabError } from '../base/errors.ts'
import { memoizeByText } from '../base/memoize.ts'
import { multiplyMatrices, spectralRadius, transposeMatrix } from './eigenvalues.ts'
import { getTopologyPeriod, type MixingMatrix, mixingMatrix, type Topology } from './graphs.ts'
import { resolveTopology } from './own-graph.ts'

// The spectral gap of topologies: how fast gossip leads to consensus. Workers need not agree on the
// last bits of these numbers, so the functions of Math are good enough.

/**
 * Returns 1 - max(|lambda_2|, |lambda_N|) of a doubly stochastic matrix that is symmetric or
 * circulant: the share of disagreement that one round removes. It is 1 for a single worker.
 */
export function spectralGap(W: MixingMatrix): number {
  const n = W.length
  if (n === 1) return 1
  const isSymmetric = W.every((row, i) => row.every((w, j) => Math.abs(w - W[j][i]) <= 1e-6 * w))
  // Subtracting 1 / n replaces the eigenvalue of the all-ones vector by 0.
  return (
    1 -
    (isSymmetric
      ? spectralRadius(W.map((row) => row.map((w) => w - 1 / n)))
      : Math.max(...circulantEigenvalueMagnitudes(W[0])))
  )
}

/**
 * The eigenvalues of a circulant matrix are the discrete Fourier transform of its first row. The
 * first one, which belongs to the all-ones vector, is left out.
 */
function circulantEigenvalueMagnitudes(row: number[]): number[] {
  return row.slice(1).map((_, j) => {
    const angles = row.map((_, k) => (2 * Math.PI * (j + 1) * k) / row.length)
    const re = row.reduce((sum, w, k) => sum + w * Math.cos(angles[k]), 0)
    const im = row.reduce((sum, w, k) => sum + w * Math.sin(angles[k]), 0)
    return Math.sqrt(re * re + im * im)
  })
}

/**
 * Returns the share of disagreement that a round of gossip removes. For fixed graphs this is the
 * spectral gap. For time-varying topologies it is 1 - rho, where rho is the mean factor by which a
 * round shrinks the distance to the mean.
 *  - one-peer exponential: rho^p = ||W_(p-1) ... W_0 - J|| over the p rounds in which each distance has
 *    its turn, where J averages over all workers. rho is 0 for 2^p workers, who then all have
 *    the exact mean.
 *  - Base-2 graph: rho is 0, because all have the exact mean at the end of the sequence.
 *  - random matching: rho^2 = lambda_2(E[W^T W]), over all ways to make pairs.
 *  - the user's own matrix: rho^2 = lambda_2(W^T W), which gives the spectral gap if W is
 *    symmetric, and holds for directed graphs too.
 */
export function gapPerRound(topology: Topology, n: number): number {
  if (n === 1 || topology === 'base-2') return 1
  if (topology === 'one-peer-exponential') {
    const rounds = Array.from({ length: getTopologyPeriod(topology, n) }, (_, round) =>
      mixingMatrix(topology, n, { seed: 0, round }),
    )
    const periodProduct = rounds.reduce((product, W) => multiplyMatrices(W, product))
    // These matrices are circulant, so the norm is the largest size of an eigenvalue.
    return 1 - Math.max(0, 1 - spectralGap(periodProduct)) ** (1 / rounds.length)
  }
  if (topology === 'random-matching') {
    // W is a projection, so W^T W = W. All pairs meet with the same probability, and then have
    // weights of 1/2.
    const inverseMeetingProbability = n % 2 === 0 ? n - 1 : n
    return 1 - Math.sqrt(1 - n / (2 * inverseMeetingProbability))
  }
  if (topology === 'kautz') return kautzGap(n)
  if (typeof topology === 'string') return spectralGap(mixingMatrix(topology, n))
  const W = mixingMatrix(topology, n)
  return 1 - Math.sqrt(Math.max(0, 1 - spectralGap(multiplyMatrices(transposeMatrix(W), W))))
}

/**
 * On the cumulative sums F of a vector with mean zero, the Kautz graph acts as F(i) -> -F(-3i). So
 * a cycle of length L of i -> -3i mod n gives W the eigenvalues (1 - z) / 4 with z^L = 1, and a
 * worker on no cycle gives 1 / 4. Worker 1 leads into the longest cycle.
 */
function kautzGap(n: number): number {
  if (n <= 4) return 1
  const orbit: number[] = []
  let worker = 1
  for (; !orbit.includes(worker); worker = (3 * (n - worker)) % n) orbit.push(worker)
  const cycleLength = orbit.length - orbit.indexOf(worker)
  return 1 - Math.max(1, 2 * Math.sin((Math.PI * Math.floor(cycleLength / 2)) / cycleLength)) / 4
}

/**
 * Returns `gapPerRound` for a run, or null if its topology does not exist for its number of
 * workers. It takes up to 0.2 s for 128 workers, so it is memoized.
 */
export const getRunSpectralGap = ({
  topology,
  graph,
  workers,
}: Parameters<typeof resolveTopology>[0] & { workers: number }): number | null =>
  getGapForJson(JSON.stringify({ topology, graph, workers }))

const getGapForJson = memoizeByText((text) => {
  const run = JSON.parse(text)
  try {
    return gapPerRound(resolveTopology(run), run.workers)
  } catch (error) {
    if (error instanceof LabError) return null
    throw error
  }
})
