import { rowModelNames } from '../models/rows.ts'
import { images } from './images.ts'
import type { ModalityOf } from './modality.ts'

/**
 * Images behind the frozen backbone: users bring and see images, and the model learns from their
 * embeddings.
 */
export const embeddings: ModalityOf<'embeddings'> = {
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
