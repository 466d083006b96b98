/*
 * Downloads a model as ONNX, a state_dict or a PEFT adapter. This file is loaded lazily, to keep
 * the protobuf library out of the start page.
 */

import { downloadFile } from '../../../app/api/base.ts'
import { addToLog } from '../../../app/api/lab.ts'
import { getErrorMessage, type TrainedModel } from '../../../engine/index.ts'
import { writeOnnx } from '../export/onnx.ts'
import { createPeftZip } from '../export/peft.ts'
import { writeStateDict } from '../export/state-dict.ts'

/** Saves a model for onnxruntime. The log says why if that is not possible. */
export function saveOnnx(name: string, trained: TrainedModel): void {
  try {
    downloadFile(`${name}.onnx`, new Blob([writeOnnx(trained)]))
  } catch (error) {
    addToLog('error', getErrorMessage(error))
  }
}

export const saveStateDict = (name: string, trained: TrainedModel): void =>
  downloadFile(`${name} state_dict.safetensors`, new Blob([writeStateDict(trained)]))

export const savePeft = (name: string, trained: TrainedModel): void =>
  downloadFile(`${name}.zip`, new Blob(createPeftZip(trained)))
