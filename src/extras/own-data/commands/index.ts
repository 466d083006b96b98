import type { CommandExtra } from '../../../cli/extras.ts'
import { toTrainedModel } from '../../../cluster/index.ts'
import { parseCanary, type RunConfig } from '../../../engine/index.ts'
import { computeExposureBits, measureExposure } from '../text/exposure.ts'
import { createPredictCommand } from './predict.ts'
import { addUserDataFlags, findUserFiles, toUserDataFiles } from './user-data.ts'
import { addWorkerFlags, openWorkerData } from './worker-data.ts'
import { createWriteCommand } from './write.ts'

export const ownDataCommands: CommandExtra = {
  helpGroup: 'Use models:',
  commands: () => [createPredictCommand(), createWriteCommand()],
  examples: [
    [
      'simulate --dataset folder:pets',
      'trains on a folder of images; texts:FOLDER and table:FILE take text and tabular data',
    ],
    [
      'predict results/RUN/model.safetensors cat.jpg dog.jpg',
      'prints the predicted class of each image',
    ],
    ['write results/RUN/model.safetensors Today', 'continues a text with a language model'],
  ],
  addRunFlags: addUserDataFlags,
  findData: (flags, runStart) =>
    findUserFiles(flags, runStart).then((files) => files && toUserDataFiles(files)),
  describeAveragedModel: describeCanaryExposure,
  worker: { addFlags: addWorkerFlags, open: openWorkerData },
}

/** Reports how much the averaged model has memorized of the run's canary, if it has one. */
function describeCanaryExposure(config: RunConfig, averagedWeights: Float32Array): string[] {
  const canary = parseCanary(config.canary)
  if (!canary) return []
  const exposure = measureExposure(toTrainedModel(config, averagedWeights), canary)
  const { rank, codes } = exposure
  return [
    `canary: of all ${codes} possible codes, the averaged model finds ${rank - 1} likelier than ${canary.code} (exposure ${computeExposureBits(exposure).toFixed(1)} bits)`,
  ]
}
