import { encodeBase64 } from '../../../cluster/index.ts'
import { speeches, type TrainedModel } from '../../../engine/index.ts'

/** The model as it is embedded in classifier.html. */
export interface PageModel extends TrainedModel {
  /** the corpus of a language model, whose attribution must be shown; null for other models */
  learnedFrom: { title: string; credit: string } | null
  /** the packed backbone as base64, if the model needs it */
  network?: string
}

/** The tags of the element of classifier.html that holds the model. It is empty in the built page. */
const OPENING_TAG = '<script type="application/json" id="model">'
const CLOSING_TAG = '</script>'

/**
 * Returns a standalone page for a model: the built classifier.html with the model written into it.
 * Depending on the model, it classifies images, continues texts or predicts a row of a table.
 * @param packedBackbone for a model that was trained on top of the pretrained backbone
 */
export function writeClassifierPage(
  template: string,
  { weights, ...modelFields }: TrainedModel,
  packedBackbone?: Uint8Array,
): string {
  if (!template.includes(OPENING_TAG + CLOSING_TAG))
    throw new Error('classifier.html has no place for a model; build the lab again')
  const bytes = new Uint8Array(weights.buffer, weights.byteOffset, weights.byteLength)
  const { title, credit, classNames } = speeches
  const learnedFrom =
    String(modelFields.classNames) === String(classNames) ? { title, credit } : null
  const model: Omit<PageModel, 'weights'> & { weights: string } = {
    ...modelFields,
    learnedFrom,
    weights: encodeBase64(bytes),
    network: packedBackbone && encodeBase64(packedBackbone),
  }
  // The name of a class may contain anything, but must not end the script.
  const json = JSON.stringify(model).replaceAll('<', '\\u003c')
  return template.replace(OPENING_TAG + CLOSING_TAG, () => OPENING_TAG + json + CLOSING_TAG)
}
