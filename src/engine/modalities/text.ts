import { textModelNames } from '../models/gpt.ts'
import { MIN_EXAMPLES, type ModalityDefinition } from './modality.ts'

export const text: ModalityDefinition<'text'> = {
  id: 'text',
  title: 'text',
  nouns: { example: 'passage', examples: 'passages', data: 'texts', examplesForPupils: 'passages' },
  models: textModelNames,
  minClasses: 0,
  getTask: () => 'language-modeling',
  needsBackbone: false,
  canStayOnDisk: false,
  isSlow: true,
  countsEpochs: false,
  showsEachModel: true,
  whyNot: {
    onnx: 'the model learns text, and an ONNX file would lack the lab’s tokenizer',
    labelFlip: 'a text has no labels that could be wrong',
    featureSkew: 'feature skew changes how images look',
    backbone: 'the pretrained backbone embeds images',
    pixelSettings: 'this run learns from text',
  },
  userData: {
    dataset: 'own-texts',
    pathPrefix: 'texts:',
    pathDescription: 'the path of their folder',
    presenceField: 'passages',
    settings: ['classNames', 'testImages'],
    requirement: `at least ${MIN_EXAMPLES} passages of text of its own. Add some under “Your own texts”`,
    weighsByShardSize: false,
    staysWithOwners: false,
    showsExamples: false,
  },
}
