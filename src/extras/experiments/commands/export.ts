import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { Command } from 'commander'
import { loadBackbone } from '../../../cli/datasets/backbone.ts'
import { MODEL_FILE } from '../../../cli/runs/results.ts'
import { builtLabFolder } from '../../../cli/system/paths.ts'
import { readTrainedModelFile } from '../../../cli/system/read-files.ts'
import { ensurePrerequisites } from '../../../cli/system/set-up.ts'
import { writeOutput } from '../../../cli/system/write-output.ts'
import { writeSafetensors } from '../../../cluster/index.ts'
import { ConfigError, filterValues, usesBackbone } from '../../../engine/index.ts'
import { writeOnnx } from '../../models/export/onnx.ts'
import { createPeftFiles } from '../../models/export/peft.ts'
import { createTorchFiles } from '../../models/export/torch.ts'
import { writeClassifierPage } from '../../own-data/inference/write-page.ts'
import { exportPartitionJson } from './partition-file.ts'
import { writeTensorBoard } from './tensorboard.ts'

interface ExportFlags {
  onnx?: string
  html?: string
  half?: string
  peft?: string
  torch?: string
  tensorboard?: string
  partition?: string
  dataset?: string
  owners?: string
}

/** `lab export model.safetensors --onnx FILE`: converts a model for other programs. */
export function exportCommand(): Command {
  return new Command('export')
    .description(
      'Write the model that a run has left in another form, its metrics for TensorBoard, or its partition',
    )
    .argument(
      '<file>',
      'model.safetensors; for --partition, the folder of a run; for --tensorboard, the folder of a run or a sweep, or a metrics.jsonl',
    )
    .option('--onnx <file>', 'for onnxruntime and other programs')
    .option(
      '--html <file>',
      'as a page that classifies by camera or from files, continues texts, or has a form for a row of a table, offline and without a server',
    )
    .option('--half <file>', 'as safetensors with 16-bit values: half as large, and rounded')
    .option('--peft <folder>', 'the LoRA adapter of dinov2-small, for Hugging Face’s PEFT')
    .option(
      '--torch <folder>',
      'for PyTorch: a state_dict and, for a built-in model of images, a module that loads it',
    )
    .option(
      '--tensorboard <folder>',
      'event files for TensorBoard, with a folder in it for each run',
    )
    .option('--partition <file>', 'the indices of each worker’s training examples, as JSON')
    .option(
      '--dataset <name>',
      'for the partition of a run on your own images: folder:PATH, as in that run',
    )
    .option('--owners <file>', 'the same for its table of owners')
    .action(async (file: string, { partition, dataset, owners, ...formats }: ExportFlags) => {
      const { onnx, html, half, peft, torch, tensorboard } = formats
      // --partition excludes all other formats, and --dataset and --owners make sense only with it.
      const [conflictingFlag] = Object.keys(
        partition ? formats : filterValues({ dataset, owners }, (_, value) => value),
      )
      if (conflictingFlag)
        throw new ConfigError([
          {
            field: `--${conflictingFlag}`,
            message: `allowed only ${partition ? 'without' : 'with'} --partition`,
          },
        ])
      if (partition) {
        const inputs = ['config.json', 'summary.json', MODEL_FILE].map((name) =>
          path.join(file, name),
        )
        const partitionJson = await exportPartitionJson(file, { dataset, owners })
        await writeOutput(partition, partitionJson, { inputs: inputs.concat(owners ?? []) })
        return
      }
      if (tensorboard && (onnx || html || half || peft || torch))
        throw new ConfigError([
          {
            field: '--tensorboard',
            message: 'got a format for a model too; allowed: metrics or a model in one command',
          },
        ])
      if (tensorboard) return writeTensorBoard(file, tensorboard)
      if (!onnx && !html && !half && !peft && !torch)
        throw new ConfigError([
          {
            field: 'lab export',
            message:
              'got no file to write; name one with --onnx, --html, --half, --peft, --torch, --tensorboard or --partition',
          },
        ])
      const trainedModel = await readTrainedModelFile(file)
      const inputs = [file]
      if (onnx) await writeOutput(onnx, writeOnnx(trainedModel), { inputs })
      if (html) {
        await ensurePrerequisites({ build: true })
        const packedBackbone = usesBackbone(trainedModel) ? await loadBackbone() : undefined
        await writeOutput(
          html,
          writeClassifierPage(
            await readFile(path.join(builtLabFolder, 'classifier.html'), 'utf8'),
            trainedModel,
            packedBackbone,
          ),
          { inputs },
        )
      }
      const asFloat16 = true
      if (half) await writeOutput(half, writeSafetensors(trainedModel, asFloat16), { inputs })
      if (peft) await writeFolder(peft, createPeftFiles(trainedModel), inputs)
      if (torch) await writeFolder(torch, createTorchFiles(trainedModel), inputs)
    })
}

/** Source code comes first, so that nothing has been written if it is refused. */
async function writeFolder(
  folder: string,
  files: Record<string, string | Uint8Array>,
  inputs: string[],
): Promise<void> {
  const names = Object.keys(files)
  const isSourceCode = (name: string) => name.endsWith('.py')
  for (const name of names.filter(isSourceCode))
    await writeOutput(path.join(folder, name), files[name], { inputs, ifTaken: 'refuse' })
  for (const name of names.filter((name) => !isSourceCode(name)))
    await writeOutput(path.join(folder, name), files[name], { inputs })
}
