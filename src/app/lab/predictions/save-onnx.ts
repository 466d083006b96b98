/* A file of its own, so that the first page does without the protobuf library. */

import { writeOnnx } from '../../../cluster/index.ts'
import type { TrainedModel } from '../../../engine/index.ts'
import { download } from '../../base/download.ts'

export const saveOnnx = (name: string, trained: TrainedModel): void => download(`${name}.onnx`, new Blob([writeOnnx(trained)]))
