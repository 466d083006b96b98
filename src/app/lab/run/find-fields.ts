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

/** What people call a setting, where neither its label nor its flag has these words. */
const searchSynonyms: Record<string, string> = {
  learningRate: 'lr eta step size',
  schedule: 'lr scheduler learning rate decay annealing',
  weightDecay: 'wd l2 regularization',
  batchSize: 'bs minibatch',
  alpha: 'skew non-iid heterogeneity',
  partition: 'split shards non-iid',
  topology: 'graph network mixing matrix',
  valueBits: 'quantization',
  'compressor.id': 'compression sparsification topk top-k',
  'compressor.ratio': 'compression sparsity density',
  'algorithm.localSteps': 'tau communication period interval',
  workers: 'nodes peers',
  steps: 'length iterations',
  epochs: 'length',
  megabytes: 'length bytes traffic communication',
  backend: 'gpu webgpu cpu device',
  dropRate: 'packet loss',
  augment: 'data augmentation',
  clipNorm: 'gradient clipping',
  float16: 'fp16 half precision',
  'privacy.id': 'dp differential epsilon secure aggregation',
}

const joinSearchableNames = (field: FieldSpec) =>
  [getFieldLabel(field.path), field.path, getFieldFlag(field), searchSynonyms[field.path]].join(' ')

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
