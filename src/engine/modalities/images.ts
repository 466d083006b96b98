import { isTextModel } from '../models/gpt.ts'
import { modelNames } from '../models/index.ts'
import { MIN_EXAMPLES, type ModalityDefinition } from './modality.ts'

export const images: ModalityDefinition<'images'> = {
  id: 'images',
  title: 'images',
  nouns: { example: 'image', examples: 'images', data: 'images', examplesForPupils: 'pictures' },
  models: modelNames.filter((name) => !isTextModel(name) && name !== 'mlp-ple'),
  minClasses: 2,
  getTask: () => 'classification',
  needsBackbone: false,
  canStayOnDisk: true,
  isSlow: true,
  countsEpochs: true,
  showsEachModel: false,
  whyNot: { onnx: null, labelFlip: null, featureSkew: null, backbone: null, pixelSettings: null },
  userData: {
    dataset: 'own',
    pathPrefix: 'folder:',
    pathDescription: 'the path of their folder',
    presenceField: 'pictures',
    settings: ['classNames', 'imageSize'],
    requirement: `at least ${MIN_EXAMPLES} images of its own. Add some in “Teach it together”`,
    weighsByShardSize: false,
    staysWithOwners: false,
    showsExamples: true,
  },
}

/**
 * Returns a sentence about the classes of which no worker has images, or null if there are none. It
 * applies only to the users' own images.
 */
export function describeMissingClasses(
  { dataset, classNames }: { dataset: string; classNames: readonly string[] },
  shards: readonly number[][],
): string | null {
  if (dataset !== 'own') return null
  const missing = classNames.filter((_, label) => shards.every((counts) => counts[label] === 0))
  return missing.length === 0
    ? null
    : `Nobody has images of ${missing.join(', ')}. Add some, or leave the class out.`
}
