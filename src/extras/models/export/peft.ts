/* A fine-tuned model as an adapter of Hugging Face's PEFT, for `Dinov2ForImageClassification`. */

import { encodeSafetensors, ZipWriter } from '../../../cluster/index.ts'
import {
  backbone,
  buildTrainedModel,
  hasAdapters,
  LabError,
  listTensors,
  pickLoraSettings,
  type Tensor,
  type TrainedModel,
} from '../../../engine/index.ts'

const PREFIX = 'base_model.model.'

/**
 * Returns the files of the adapter's folder, by name.
 * @throws LabError `model` for a model without adapters
 */
export function peftFiles(trained: TrainedModel): Record<string, Uint8Array<ArrayBuffer>> {
  if (!hasAdapters(trained))
    throw new LabError(
      'model',
      `this ${trained.model} has no adapters for PEFT; allowed: ${backbone.name} with a LoRA rank above 0`,
    )
  const { loraRank, loraAlpha, inputSize } = pickLoraSettings(trained)
  const modules = new Set<string>()
  const tensors = listTensors(buildTrainedModel(trained), trained.weights).flatMap(
    (tensor): Tensor | Tensor[] => {
      if (tensor.name === 'head.bias') return { ...tensor, name: `${PREFIX}classifier.bias` }
      // That classifier also reads the mean of the patch tokens, which gets zeros.
      if (tensor.name === 'head.weight')
        return transposed(tensor, `${PREFIX}classifier.weight`, 2 * backbone.width)
      const [block, target, factor] = tensor.name.split('.')
      const module = `dinov2.encoder.layer.${block}.${target === 'fc1' ? 'mlp' : 'attention.attention'}.${target}`
      // Later versions of transformers call them q_proj, k_proj and v_proj, and PEFT renames
      // nothing.
      return [...new Set([module, module.replace(/attention\.(.)\w+$/, '$1_proj')])].map((name) => {
        modules.add(name)
        return transposed(tensor, `${PREFIX}${name}.${factor}.weight`)
      })
    },
  )
  const config = {
    peft_type: 'LORA',
    base_model_name_or_path: `facebook/${backbone.name}`,
    r: loraRank,
    lora_alpha: loraAlpha,
    target_modules: [...modules],
    modules_to_save: ['classifier'],
    inference_mode: true,
  }
  const metadata = {
    format: 'pt',
    classNames: JSON.stringify(trained.classNames),
    imageShape: JSON.stringify(trained.imageShape),
    inputSize: `${inputSize}`,
  }
  return {
    'adapter_config.json': new TextEncoder().encode(`${JSON.stringify(config, null, 2)}\n`),
    'adapter_model.safetensors': encodeSafetensors(tensors, metadata),
  }
}

/** The same folder as the pieces of a zip file. */
export function peftZip(trained: TrainedModel): Uint8Array<ArrayBuffer>[] {
  const zip = new ZipWriter()
  return [
    ...Object.entries(peftFiles(trained)).flatMap(([name, file]) => zip.add(name, file).pieces),
    ...zip.end(),
  ]
}

/** The lab's matrices are [inputs, outputs], and PyTorch's [outputs, inputs]. */
function transposed(
  { shape: [inputs, outputs], values }: Tensor,
  name: string,
  columns = inputs,
): Tensor {
  const turned = new Float32Array(outputs * columns)
  for (const [k, value] of values.entries())
    turned[(k % outputs) * columns + Math.floor(k / outputs)] = value
  return { name, shape: [outputs, columns], values: turned }
}
