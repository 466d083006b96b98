/*
 * Downloads a model as ONNX or as a PEFT adapter. This file is loaded lazily, to keep the protobuf
 * library out of the start page.
 */

import { downloadFile } from '../../../app/api/base.ts'
import { addToLog } from '../../../app/api/lab.ts'
import { getErrorMessage, type TrainedModel } from '../../../engine/index.ts'
import { writeOnnx } from '../export/onnx.ts'
import { createPeftZip } from '../export/peft.ts'

/** Saves a model for onnxruntime. The log says why if that is not possible. */
export function saveOnnx(name: string, trained: TrainedModel): void {
  try {
    downloadFile(`${name}.onnx`, new Blob([writeOnnx(trained)]))
  } catch (error) {
    addToLog('error', getErrorMessage(error))
  }
}

export const savePeft = (name: string, trained: TrainedModel): void =>
  downloadFile(`${name}.zip`, new Blob(createPeftZip(trained)))
