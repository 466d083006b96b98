/*
 * The search for settings in the form.
 */

import { settingDefinitions } from '../../../engine/index.ts'
import { type FieldSpec, getFieldFlag } from '../../../library/index.ts'
import { getFieldLabel } from '../../base/texts/labels.ts'
import { matchesSearch } from '../../base/words.ts'

/**
 * Whether the form shows a field outside its “Advanced” section. Of a basic setting with subfields,
 * only `id`, `rule` and `ratio` are basic, as in `algorithm.id`.
 */
export const isBasicField = (path: string): boolean =>
  Boolean(settingDefinitions[path.split('.')[0]].isBasic) &&
  /^\w+(\.id|\.rule|\.ratio)?$/.test(path)

/** Top-level settings have their synonyms in their definitions. */
const nestedSynonyms: Record<string, string> = {
  'compressor.ratio': 'compression sparsity density',
  'algorithm.localSteps': 'tau communication period interval',
}

const findSynonyms = (path: string) =>
  settingDefinitions[path.replace(/\.id$/, '')]?.synonyms ?? nestedSynonyms[path]

const joinSearchableNames = (field: FieldSpec) =>
  [getFieldLabel(field.path), field.path, getFieldFlag(field), findSynonyms(field.path)].join(' ')

/**
 * Finds fields by their label, flag or synonyms. If none matches, searches their help texts and
 * options.
 */
export function findFields(fields: readonly FieldSpec[], search: string): FieldSpec[] {
  const query = search.replaceAll('_', ' ')
  const matchesByName = fields.filter((field) => matchesSearch(joinSearchableNames(field), query))
  return matchesByName.length > 0
    ? matchesByName
    : fields.filter((field) =>
        matchesSearch(`${field.help} ${'options' in field ? field.options.join(' ') : ''}`, query),
      )
}
