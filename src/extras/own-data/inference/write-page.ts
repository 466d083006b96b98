import { encodeBase64 } from '../../../cluster/index.ts'
import { speeches, type TrainedModel } from '../../../engine/index.ts'

/** What classifier.html finds in its place for a model. */
export interface PageModel extends TrainedModel {
  /**
   * the texts that a model of text has learned from, whose credit goes with them; null for images
   */
  learnedFrom: { title: string; credit: string } | null
  /** the packed backbone as base64, if the model needs it */
  network?: string
}

/** Element of classifier.html that holds the model. It is empty in the built page. */
const [BEFORE, AFTER] = ['<script type="application/json" id="model">', '</script>']

/**
 * Returns a page that uses a model without a server: the built classifier.html with the model
 * written into it. It classifies images, continues texts or answers for a row of a table, as the
 * model has learned.
 * @param network the packed backbone, for a model that has learned from its rows
 */
export function writePage(
  template: string,
  { weights, ...trained }: TrainedModel,
  network?: Uint8Array,
): string {
  if (!template.includes(BEFORE + AFTER))
    throw new Error('classifier.html has no place for a model; build the lab again')
  const bytes = new Uint8Array(weights.buffer, weights.byteOffset, weights.byteLength)
  const { title, credit, classNames } = speeches
  const learnedFrom = String(trained.classNames) === String(classNames) ? { title, credit } : null
  const model: Omit<PageModel, 'weights'> & { weights: string } = {
    ...trained,
    learnedFrom,
    weights: encodeBase64(bytes),
    network: network && encodeBase64(network),
  }
  // The name of a class may contain anything, but must not end the script.
  const json = JSON.stringify(model).replaceAll('<', '\\u003c')
  return template.replace(BEFORE + AFTER, () => BEFORE + json + AFTER)
}
