/*
 * Settings, values and flags that have two names. The standard name is the term of the field, which
 * help, errors and the manual use. The stored name is the older one: files, links and messages
 * between tabs keep it, and so does `RunConfig`. People may write either, everywhere.
 */

/** Maps each standard name to its stored name. */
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

type StoredByStandardName = Readonly<Record<string, string>>

const lookUpStoredName = (names: StoredByStandardName, standard: string) =>
  Object.hasOwn(names, standard) ? names[standard] : standard
const lookUpStandardName = (names: StoredByStandardName, stored: string) =>
  Object.keys(names).find((name) => names[name] === stored)

const valueAliasesBySetting = new Map<string, StoredByStandardName>(Object.entries(aliases.values))
const getValueAliases = (path: string) =>
  valueAliasesBySetting.get(path === 'privacy.id' ? 'privacy' : path) ?? {}

/** `privacy.noise` -> `noiseMultiplier`; undefined for a setting or flag with a single name. */
export const findStandardName = (path: string): string | undefined =>
  lookUpStandardName(aliases.settings, path) ?? lookUpStandardName(aliases.flags, path)

export const toStoredValue = <Value>(path: string, value: Value): Value | string =>
  typeof value === 'string' ? lookUpStoredName(getValueAliases(path), value) : value

export const toStandardValue = <Value>(path: string, value: Value): Value | string =>
  typeof value === 'string' ? (lookUpStandardName(getValueAliases(path), value) ?? value) : value

/**
 * The setting `privacy` combines two protections. These boolean switches, with their help texts,
 * turn each of them on or off.
 */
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
 * Returns `privacy.id` with one protection turned on or off, and the other unchanged. An unknown id
 * is returned unchanged, for the schema to refuse.
 */
export function applyPrivacySwitch<Id>(id: Id, name: PrivacySwitch, isOn: boolean): Id | string {
  // An id's index is a bit set: 1 for secure aggregation, and 2 for differential privacy.
  const ids = ['none', 'masks', 'noise', 'masks-and-noise']
  const bits = ids.indexOf(String(id ?? 'none'))
  if (bits < 0) return id
  const switchBit = name === 'secureAggregation' ? 1 : 2
  return ids[isOn ? bits | switchBit : bits & ~switchBit]
}
