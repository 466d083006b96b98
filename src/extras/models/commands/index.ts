import type { CommandExtra } from '../../../cli/extras.ts'
import { createStateDictSideFile } from '../export/state-dict.ts'
import { createEvaluateCommand } from './evaluate.ts'
import { createExporterCommand } from './exporter.ts'
import { importModelFromFlags } from './read-onnx.ts'

export const modelCommands: CommandExtra = {
  helpGroup: 'Use models:',
  commands: () => [createEvaluateCommand(), createExporterCommand()],
  examples: [
    ['evaluate results/RUN/model.safetensors', 'tests a model on all test images of its data set'],
    ['exporter', 'writes the Python file that exports your PyTorch model'],
  ],
  addRunFlags: (command) =>
    command.option(
      '--normalization <name>',
      'with --model FILE.onnx: how its input is normalized: dataset (the default), imagenet, none, or MEAN/STD such as 0.5,0.5,0.5/0.2,0.2,0.2',
    ),
  findModel: importModelFromFlags,
  createModelSideFiles: createStateDictSideFile,
}
