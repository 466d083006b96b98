/*
 * The names that settings had up to version 10. The migration (migrate.ts) renames them in what is
 * stored. Anywhere else they are refused, with the name to use.
 */

/** The standard name of each setting, by its old name or path. */
export const renamedSettings: ReadonlyMap<string, string> = new Map([
  ['defence', 'robustAggregation'],
  ['defendAgainst', 'byzantineBound'],
  ['privacy.noise', 'noiseMultiplier'],
  ['privacyNoise', 'noiseMultiplier'],
  ['privacy.clip', 'dpClipNorm'],
  ['privacyClip', 'dpClipNorm'],
  ['clipClients', 'clientClipNorm'],
  ['maxStaleRounds', 'maxStaleness'],
  ['secret', 'canary'],
  ['secretShare', 'canaryShare'],
  ['shift', 'featureSkew'],
  ['pictureSize', 'imageSize'],
  ['cropBy', 'cropPadding'],
  ['cropFill', 'paddingMode'],
  ['mirroring', 'horizontalFlip'],
  ['identityStart', 'identityInit'],
  ['testViews', 'testTimeAugmentation'],
])

/** The standard name of each value, by the path of its setting and its old name. */
const renamedValues: ReadonlyMap<string, string> = new Map([
  ['privacy.id masks', 'secure-aggregation'],
  ['privacy.id noise', 'dp'],
  ['privacy.id masks-and-noise', 'secure-aggregation-and-dp'],
  ['attack wrong-labels', 'label-flip'],
  ['startFrom photos', 'backbone'],
  ['recipe photos', 'linear-probe'],
])

/** Returns the standard name of a value that has been renamed, and undefined for any other. */
export const findRenamedValue = (path: string, value: unknown): string | undefined =>
  typeof value === 'string' ? renamedValues.get(`${path} ${value}`) : undefined

/** Returns the old name of a value that has been renamed, and any other value as it is. */
export function toOldValue(path: string, value: unknown): unknown {
  const oldEntry = [...renamedValues].find(
    ([pathAndName, standardName]) => standardName === value && pathAndName.startsWith(`${path} `),
  )
  return oldEntry ? oldEntry[0].split(' ')[1] : value
}

/**
 * Returns what to write instead of a setting's old name, or undefined for any other name.
 * @param formatName spells a setting's name as the front end does
 */
export function explainOldName(
  name: string,
  formatName: (name: string) => string,
): string | undefined {
  const standardName = renamedSettings.get(name)
  if (standardName) return `has been renamed; write ${formatName(standardName)}`
  if (name === 'drawVersion')
    return `has been removed; for the published Dirichlet groups, write ${formatName('dirichletGroups')} tens`
  if (name === 'pipelineVersion')
    return `has been removed; to split a given test set anew, write ${formatName('testSplit')} pooled`
  if (name === 'trainerVersion') return 'has been removed, because there is one trainer'
  if (name === 'defaults')
    return 'has been removed; to repeat a run, begin from its config.json, which has every setting'
}
