/*
 * Converts between the units of measurement that the cells of a table name, as in "78.5 kg".
 */

/** Matches the symbols that may stand before or after a number: currencies and the percent sign. */
export const UNIT_SYMBOL_PATTERN =
  /(?:US|[ACR])?\p{Sc}|%|\b(?:EUR|USD|GBP|CHF|JPY|CAD|AUD|INR|CNY|SEK|NOK|DKK|PLN|CZK|kr|Fr)\b\.?|zł|Kč/u

export const isUnitSymbol = (unit: string): boolean => UNIT_SYMBOL_PATTERN.exec(unit)?.[0] === unit

/** Each text lists the spellings of one currency. Several currencies share a sign. */
const CURRENCIES = [
  'usd $ us$',
  'cad $ c$',
  'aud $ a$',
  'eur €',
  'gbp £',
  'chf fr',
  'jpy ¥',
  'cny ¥',
  'inr ₹',
  'sek kr',
  'nok kr',
  'dkk kr',
  'pln zł',
  'czk kč',
]

/**
 * Each family lists units that can be converted into each other, with their size in its first unit.
 * Letter case and a plural s are ignored.
 */
const UNIT_FAMILIES: readonly Record<string, number>[] = [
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
  ...CURRENCIES.map((names) => Object.fromEntries(names.split(' ').map((name) => [name, 1]))),
]

const normalizeUnit = (unit: string) =>
  unit
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[\s.]/g, '')
    .replace(/(\p{L}{2})s$/u, '$1')

/**
 * Returns the factor that converts from one unit to another, or null if they are incompatible. A
 * number without a unit needs no conversion.
 */
export function findConversionFactor(
  from: string | undefined,
  to: string | undefined,
): number | null {
  if (from === undefined || to === undefined) return 1
  const [a, b] = [normalizeUnit(from), normalizeUnit(to)]
  if (a === b) return 1
  const family = UNIT_FAMILIES.find((units) => Object.hasOwn(units, a) && Object.hasOwn(units, b))
  return family ? family[a] / family[b] : null
}
