import { sum } from '../../../../engine/index.ts'
import type { Claim, Comparison } from './claim.ts'
import type { Compared, ComparedMap, Difference, Verdict } from './verdict.ts'

const signed = (points: number) => `${points < 0 ? '-' : '+'}${Math.abs(points).toFixed(1)}`

export const publishedPoints = ({ more, less }: NonNullable<Comparison['published']>) =>
  sum(more) - sum(less)

/** The published difference: `+4.6 (86.51 - 81.93, Table 2)` */
export function publishedText({ published }: Comparison): string {
  if (!published) return '-'
  const { more, less, place } = published
  return `${signed(publishedPoints(published))} (${more.join(' + ')} - ${less.join(' - ')}, ${place})`
}

/**
 * The measured difference in percentage points, with its confidence interval: `+4.2 [+1.0, +7.4]`
 */
export function differenceText({ difference }: Difference): string {
  if (!difference) return 'no runs yet'
  const { mean, interval } = difference
  return `${signed(mean)}${interval ? ` [${interval.map(signed).join(', ')}]` : ''}`
}

type Provenance = Pick<Claim, 'isReconstructed'> | null

/** Runs of a reconstructed algorithm cannot refute its paper. */
export const verdictText = (verdict: Verdict, claim?: Provenance): string =>
  verdict === 'does not hold' && claim?.isReconstructed
    ? 'not reproduced by our reconstruction'
    : verdict

export function comparedText(compared: Compared, claim?: Provenance): string {
  const { comparison, verdict, seeds } = compared
  const published = comparison.published ? `; published: ${publishedText(comparison)}` : ''
  return `${comparison.says}: ${verdictText(verdict, claim)}. Points over ${seeds} seed${seeds === 1 ? '' : 's'}: ${differenceText(compared)}${published}`
}

const verdicts: readonly Verdict[] = ['holds', 'does not hold', 'not decided']

/**
 * In how many of the map's places a claim holds: `holds in 3 of 16 settings, does not hold in 5,
 * not decided in 8`
 */
export function countsText({ places }: ComparedMap, claim?: Provenance): string {
  const all = places.flat()
  const [holds, ...others] = verdicts.map(
    (wanted) => all.filter(({ verdict }) => verdict === wanted).length,
  )
  const rest = others.flatMap((count, i) =>
    count > 0 ? `, ${verdictText(verdicts[i + 1], claim)} in ${count}` : [],
  )
  return `holds in ${holds} of ${all.length} settings${rest.join('')}`
}

/** Where a claim holds, where it does not, and where that is open, in a sentence each. */
export function mapText({ map, places }: ComparedMap, claim?: Provenance): string {
  const sentences = verdicts.flatMap((wanted) => {
    const found = places.flatMap((row, r) => {
      const columns = map.columns.values.filter((_, c) => row[c].verdict === wanted)
      return columns.length > 0
        ? [
            `${map.rows.title} ${map.rows.values[r]} with ${map.columns.title} ${columns.join(', ')}`,
          ]
        : []
    })
    const said = verdictText(wanted, claim)
    return found.length > 0
      ? [`${said[0].toUpperCase()}${said.slice(1)}: ${found.join('; ')}.`]
      : []
  })
  return `${map.says}. ${sentences.join(' ')}`
}
