import type { CommandExtra } from '../../../cli/extras.ts'
import { toTrainedModel } from '../../../cluster/index.ts'
import { parseCanary, type RunConfig } from '../../../engine/index.ts'
import { exposedBits, exposureOf } from '../text/exposure.ts'
import { predictCommand } from './predict.ts'
import { addUserDataFlags, findUserFiles, foundIn } from './user-data.ts'
import { addWorkerFlags, openWorkerData } from './worker-data.ts'
import { writeCommand } from './write.ts'

export const ownDataCommands: CommandExtra = {
  commands: () => [predictCommand(), writeCommand()],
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
  findData: (flags, earlier) =>
    findUserFiles(flags, earlier).then((files) => files && foundIn(files)),
  describeAveragedModel: aboutCanary,
  worker: { addFlags: addWorkerFlags, open: openWorkerData },
}

/** Says how much the model gives away of the run's canary, if it has one. */
function aboutCanary(config: RunConfig, averaged: Float32Array): string[] {
  const canary = parseCanary(config.secret)
  if (!canary) return []
  const exposure = exposureOf(toTrainedModel(config, averaged), canary)
  const { rank, codes } = exposure
  return [
    `secret: of all ${codes} possible codes, the averaged model finds ${rank - 1} likelier than ${canary.code} (exposure ${exposedBits(exposure).toFixed(1)} bits)`,
  ]
}
