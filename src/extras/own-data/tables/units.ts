/* Units of measurement that cells name, as in 78.5 kg. */

/**
 * Units that can be converted into each other, with their size in the first. Letter case and a
 * plural s do not count.
 */
const families: readonly Record<string, number>[] = [
  {
    g: 1,
    gram: 1,
    mg: 0.001,
    kg: 1_000,
    kilo: 1_000,
    t: 1e6,
    lb: 453.59237,
    pound: 453.59237,
    oz: 28.349523125,
  },
  {
    mm: 1,
    cm: 10,
    m: 1_000,
    km: 1e6,
    in: 25.4,
    inch: 25.4,
    ft: 304.8,
    mi: 1_609_344,
    mile: 1_609_344,
  },
  { ml: 1, cc: 1, cl: 10, dl: 100, l: 1_000 },
  {
    s: 1,
    ms: 0.001,
    sec: 1,
    second: 1,
    min: 60,
    minute: 60,
    h: 3_600,
    hr: 3_600,
    hour: 3_600,
    day: 86_400,
    week: 604_800,
  },
  { month: 1, year: 12, yr: 12 },
  { m2: 1, sqm: 1, qm: 1, ft2: 0.09290304, sqft: 0.09290304 },
  { kb: 1, mb: 1e3, gb: 1e6, tb: 1e9 },
]

const keyOf = (unit: string) =>
  unit
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[\s.]/g, '')
    .replace(/(\p{L}{2})s$/u, '$1')

/**
 * The factor from one unit to another; null if there is none. A number without a unit is taken to
 * be in the other.
 */
export function conversion(from: string | undefined, to: string | undefined): number | null {
  if (from === undefined || to === undefined) return 1
  const [a, b] = [keyOf(from), keyOf(to)]
  if (a === b) return 1
  const family = families.find((units) => Object.hasOwn(units, a) && Object.hasOwn(units, b))
  return family ? family[a] / family[b] : null
}
