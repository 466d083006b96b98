import { type ChosenTerms, defaultTerms, epsilonRange } from '../../../cluster/index.ts'
import { ConfigError, isObject, quoteValue } from '../../../engine/index.ts'

/**
 * Checks the terms that a program gives with its data. A largest epsilon implies differential
 * privacy. A misspelled term is an error, because the data would train without it.
 * @param formatName spells the name of a term for an error
 * @throws ConfigError
 */
export function parseTerms(
  input: unknown,
  formatName = (name: string) => `terms.${name}`,
): ChosenTerms {
  const createError = (field: string, value: unknown, allowed: string) =>
    new ConfigError([{ field, message: `got ${quoteValue(value)}; allowed: ${allowed}` }])
  if (!isObject(input)) throw createError('terms', input, 'an object')
  const {
    secureAggregation = true,
    maxEpsilon,
    differentialPrivacy = maxEpsilon !== undefined,
    ...unknownTerms
  } = input
  const [unknownName] = Object.keys(unknownTerms)
  if (unknownName !== undefined)
    throw createError('terms', unknownName, 'secureAggregation, differentialPrivacy, maxEpsilon')
  if (typeof secureAggregation !== 'boolean')
    throw createError(formatName('secureAggregation'), secureAggregation, 'true, false')
  if (typeof differentialPrivacy !== 'boolean')
    throw createError(formatName('differentialPrivacy'), differentialPrivacy, 'true, false')
  if (maxEpsilon === undefined)
    return { secureAggregation, differentialPrivacy, maxEpsilon: defaultTerms.maxEpsilon }
  const { min, max } = epsilonRange
  if (typeof maxEpsilon !== 'number' || !(maxEpsilon >= min && maxEpsilon <= max))
    throw createError(formatName('maxEpsilon'), maxEpsilon, `${min} to ${max}`)
  if (!differentialPrivacy)
    throw createError(formatName('maxEpsilon'), maxEpsilon, 'none without differential privacy')
  return { secureAggregation, differentialPrivacy, maxEpsilon }
}
