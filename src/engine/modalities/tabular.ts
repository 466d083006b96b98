import { isRegressionLayout, parseTableLayout } from '../data/layout.ts'
import { rowModelNames } from '../models/rows.ts'
import type { ModalityDefinition } from './modality.ts'

export const tabular: ModalityDefinition<'tabular'> = {
  id: 'tabular',
  title: 'tables',
  nouns: { example: 'row', examples: 'rows', data: 'tables', examplesForPupils: 'rows' },
  models: [...rowModelNames, 'mlp-ple', 'own-layers'],
  minClasses: 2,
  getTask: ({ table = '' }) =>
    isRegressionLayout(parseTableLayout(String(table))) ? 'regression' : 'classification',
  needsBackbone: false,
  canStayOnDisk: false,
  isSlow: false,
  countsEpochs: false,
  showsEachModel: false,
  whyNot: {
    onnx: null,
    labelFlip: null,
    featureSkew: 'feature skew changes how images look',
    backbone: 'the pretrained backbone embeds images',
    pixelSettings: 'this run learns from rows of numbers',
  },
  userData: {
    dataset: 'own-table',
    pathPrefix: 'table:',
    pathDescription: 'their paths, in the order of the workers and with commas between them,',
    presenceField: 'table',
    settings: ['table'],
    requirement: 'a table with the columns of this run. Add one under “Learn from a table”',
    weighsByShardSize: true,
    staysWithOwners: true,
    showsExamples: false,
  },
}
