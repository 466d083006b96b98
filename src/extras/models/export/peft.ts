/*
 * Exports a model that was fine-tuned with LoRA as an adapter of Hugging Face's PEFT, for
 * `Dinov2ForImageClassification`.
 */

import { encodeSafetensors, ZipWriter } from '../../../cluster/index.ts'
import {
  backbone,
  buildTrainedModel,
  LabError,
  listTensors,
  pickLoraSettings,
  type Tensor,
  type TrainedModel,
} from '../../../engine/index.ts'
import { hasAdapters } from './adapters.ts'

const TENSOR_PREFIX = 'base_model.model.'

/**
 * Returns the files of the adapter's folder, by name.
 * @throws LabError `model` for a model without adapters
 */
export function createPeftFiles(
  trainedModel: TrainedModel,
): Record<string, Uint8Array<ArrayBuffer>> {
  if (!hasAdapters(trainedModel))
    throw new LabError(
      'model',
      `this ${trainedModel.model} has no adapters for PEFT; allowed: ${backbone.name} with a LoRA rank above 0`,
    )
  const { loraRank, loraAlpha, inputSize } = pickLoraSettings(trainedModel)
  const targetModules = new Set<string>()
  const tensors = listTensors(buildTrainedModel(trainedModel), trainedModel.weights).flatMap(
    (tensor): Tensor | Tensor[] => {
      if (tensor.name === 'head.bias') return { ...tensor, name: `${TENSOR_PREFIX}classifier.bias` }
      // Hugging Face's classifier also reads the mean of the patch tokens. Its weights for those
      // are zero.
      if (tensor.name === 'head.weight')
        return toTorchMatrix(tensor, `${TENSOR_PREFIX}classifier.weight`, 2 * backbone.width)
      // An adapter's tensor is named after its transformer block, the layer in it, and its LoRA
      // matrix.
      const [block, layer, loraMatrix] = tensor.name.split('.')
      const moduleName = `dinov2.encoder.layer.${block}.${layer === 'fc1' ? 'mlp' : 'attention.attention'}.${layer}`
      const newerModuleName = moduleName.replace(/attention\.(.)\w+$/, '$1_proj')
      // Later versions of transformers call the projections q_proj, k_proj and v_proj. PEFT renames
      // nothing, so the adapter has both names.
      return [...new Set([moduleName, newerModuleName])].map((name) => {
        targetModules.add(name)
        return toTorchMatrix(tensor, `${TENSOR_PREFIX}${name}.${loraMatrix}.weight`)
      })
    },
  )
  const config = {
    peft_type: 'LORA',
    base_model_name_or_path: `facebook/${backbone.name}`,
    r: loraRank,
    lora_alpha: loraAlpha,
    target_modules: [...targetModules],
    modules_to_save: ['classifier'],
    inference_mode: true,
  }
  const metadata = {
    format: 'pt',
    classNames: JSON.stringify(trainedModel.classNames),
    imageShape: JSON.stringify(trainedModel.imageShape),
    inputSize: `${inputSize}`,
  }
  return {
    'adapter_config.json': new TextEncoder().encode(`${JSON.stringify(config, null, 2)}\n`),
    'adapter_model.safetensors': encodeSafetensors(tensors, metadata),
  }
}

/** Returns the adapter's folder as the consecutive chunks of a zip file. */
export function createPeftZip(trainedModel: TrainedModel): Uint8Array<ArrayBuffer>[] {
  const zip = new ZipWriter()
  return [
    ...Object.entries(createPeftFiles(trainedModel)).flatMap(
      ([name, file]) => zip.add(name, file).pieces,
    ),
    ...zip.end(),
  ]
}

/**
 * Transposes the lab's [inputs, outputs] into PyTorch's [outputs, inputs], padded with zeros to
 * `columns`.
 */
function toTorchMatrix(
  { shape: [inputs, outputs], values }: Tensor,
  name: string,
  columns = inputs,
): Tensor {
  const transposedValues = new Float32Array(outputs * columns)
  for (const [k, value] of values.entries())
    transposedValues[(k % outputs) * columns + Math.floor(k / outputs)] = value
  return { name, shape: [outputs, columns], values: transposedValues }
}
