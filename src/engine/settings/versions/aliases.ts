/*
 * Settings, values and flags that have two names. The standard name is the term of the field, which
 * help, errors and the manual use. The stored name is the older one: files, links and messages
 * between tabs keep it, and so does `RunConfig`. People may write either, everywhere.
 */

/** Each standard name with its stored one. */
export const aliases = {
  settings: {
    robustAggregation: 'defence',
    byzantineBound: 'defendAgainst',
    noiseMultiplier: 'privacy.noise',
    dpClipNorm: 'privacy.clip',
    clientClipNorm: 'clipClients',
    maxStaleness: 'maxStaleRounds',
    canary: 'secret',
    canaryShare: 'secretShare',
    featureSkew: 'shift',
    imageSize: 'pictureSize',
    cropPadding: 'cropBy',
    paddingMode: 'cropFill',
    horizontalFlip: 'mirroring',
    identityInit: 'identityStart',
    testTimeAugmentation: 'testViews',
  },
  /** Flags of single commands, in camel case. */
  flags: {
    aggregators: 'defences',
    algorithms: 'methods',
    maxSeeds: 'mostSeeds',
    noBackbone: 'noPhotoNetwork',
  },
  /** By the setting, flag or command that takes them. */
  values: {
    privacy: {
      'secure-aggregation': 'masks',
      dp: 'noise',
      'secure-aggregation-and-dp': 'masks-and-noise',
    },
    attack: { 'label-flip': 'wrong-labels' },
    startFrom: { backbone: 'photos' },
    recipe: { 'linear-probe': 'photos' },
    datasets: { backbone: 'photo-network' },
  },
} as const

type Names = Readonly<Record<string, string>>

const storedIn = (names: Names, standard: string) =>
  Object.hasOwn(names, standard) ? names[standard] : standard
const standardIn = (names: Names, stored: string) =>
  Object.keys(names).find((name) => names[name] === stored)

const values = new Map<string, Names>(Object.entries(aliases.values))
const valuesOf = (path: string) => values.get(path === 'privacy.id' ? 'privacy' : path) ?? {}

/** `privacy.noise` -> `noiseMultiplier`; undefined for a setting or flag with a single name. */
export const standardName = (path: string): string | undefined =>
  standardIn(aliases.settings, path) ?? standardIn(aliases.flags, path)

export const storedValue = <Value>(path: string, value: Value): Value | string =>
  typeof value === 'string' ? storedIn(valuesOf(path), value) : value

export const standardValue = <Value>(path: string, value: Value): Value | string =>
  typeof value === 'string' ? (standardIn(valuesOf(path), value) ?? value) : value

/** Switches for the two halves of the setting `privacy`, with their help. */
export const privacySwitches = {
  secureAggregation:
    'Secure aggregation: pairwise masks hide what each worker sends, and cancel in the sum',
  differentialPrivacy:
    'Differential privacy (DP-SGD): gradients of single examples are clipped, and their sum gets Gaussian noise',
} as const

export type PrivacySwitch = keyof typeof privacySwitches

export const isPrivacySwitch = (name: string): name is PrivacySwitch =>
  Object.hasOwn(privacySwitches, name)

/**
 * Returns `privacy.id` with one half switched on or off, and the other as it is. An unknown id
 * stays, for the schema to refuse.
 */
export function switchedPrivacy<Id>(id: Id, name: PrivacySwitch, isOn: boolean): Id | string {
  const ids = ['none', 'masks', 'noise', 'masks-and-noise']
  const [halves, half] = [ids.indexOf(String(id ?? 'none')), name === 'secureAggregation' ? 1 : 2]
  return halves < 0 ? id : ids[isOn ? halves | half : halves & ~half]
}
