import { settingDefinitions } from '../../../engine/index.ts'
import { type FieldSpec, getFieldFlag, getStoredFieldName, toFlag } from '../../../library/index.ts'
import { fieldLabel } from '../../base/texts/labels.ts'
import { hasWords } from '../../base/words.ts'

/** Whether the form shows a field at once. */
export const isBasicField = (path: string): boolean =>
  Boolean(settingDefinitions[path.split('.')[0]].isBasic) && /^\w+(\.id|\.rule)?$/.test(path)

/** What people call a setting, where neither its label nor its flag has these words. */
const usualNames: Record<string, string> = {
  learningRate: 'lr eta step size',
  schedule: 'lr scheduler learning rate decay annealing',
  weightDecay: 'wd l2 regularization',
  batchSize: 'bs minibatch',
  alpha: 'skew non-iid heterogeneity',
  partition: 'split shards non-iid',
  topology: 'graph network mixing matrix',
  valueBits: 'quantization',
  'compressor.id': 'compression sparsification topk',
  'compressor.ratio': 'compression sparsity density',
  'algorithm.localSteps': 'tau communication period interval',
  workers: 'nodes peers',
  steps: 'length iterations',
  epochs: 'length',
  backend: 'gpu webgpu cpu device',
  dropRate: 'packet loss',
  augment: 'data augmentation',
  clipNorm: 'gradient clipping',
  float16: 'fp16 half precision',
  'privacy.id': 'dp differential epsilon secure aggregation',
}

const namesOf = (field: FieldSpec) =>
  [
    fieldLabel(field.path),
    field.path,
    getFieldFlag(field),
    toFlag(getStoredFieldName(field)),
    usualNames[field.path],
  ].join(' ')

/**
 * Finds fields by their label, flag or usual name, and if none has these words, by their help and
 * values.
 */
export function findFields(fields: readonly FieldSpec[], search: string): FieldSpec[] {
  const words = search.replaceAll('_', ' ')
  const named = fields.filter((field) => hasWords(namesOf(field), words))
  return named.length > 0
    ? named
    : fields.filter((field) =>
        hasWords(`${field.help} ${'options' in field ? field.options.join(' ') : ''}`, words),
      )
}
