import { rowModelNames } from '../models/rows.ts'
import { images } from './images.ts'
import type { ModalityDefinition } from './modality.ts'

/**
 * The modality of images that pass through a frozen, pretrained backbone. Users add and see images,
 * and the model learns from their embeddings.
 */
export const embeddings: ModalityDefinition<'embeddings'> = {
  ...images,
  id: 'embeddings',
  title: 'embeddings',
  models: [...rowModelNames, 'own-layers'],
  needsBackbone: true,
  canStayOnDisk: false,
  isSlow: false,
  whyNot: {
    ...images.whyNot,
    onnx: 'the model needs the pretrained backbone, which the lab cannot write as ONNX',
    pixelSettings: 'this run learns from rows of numbers',
  },
}
