/*
 * Exports an image model for PyTorch: a state_dict in PyTorch's layouts, and the source of a module
 * that loads it, with one line for each layer. A model that was imported already has its module,
 * and gets only the state_dict.
 */

import { encodeSafetensors } from '../../../cluster/index.ts'
import {
  buildTrainedModel,
  getModelModality,
  isImported,
  LabError,
  listTensors,
  type Model,
  type Tensor,
  type TrainedModel,
  usesBackbone,
  WHITENING_SIDE,
} from '../../../engine/index.ts'
import { permuteAxes, STATE_DICT_FILE, writeStateDict } from './state-dict.ts'

/**
 * One layer as Python source. `submodule` constructs its nn.Module, if it needs one, and `call`
 * applies it in forward(). `tensors` are in PyTorch's layouts.
 */
interface PythonLayer {
  submodule?: string
  call: string
  tensors?: Record<string, Omit<Tensor, 'name'>>
}

/** Python definitions of the layers that PyTorch lacks. A file contains only those that it uses. */
const pythonHelpers = {
  EvoNorm: `class EvoNorm(nn.GroupNorm):
    """EvoNorm-S0 with hard-swish in place of x sigmoid(v x)."""

    def forward(self, x):
        grouped = x.reshape(len(x), self.num_groups, -1)
        deviation = (grouped.var(2, correction=0, keepdim=True) + self.eps).sqrt()
        return (F.hardswish(grouped) / deviation).reshape(x.shape) * self.weight[:, None, None] + self.bias[:, None, None]`,
  Tokens: `class Tokens(nn.Module):
    """Puts the class token in front, and adds the position embedding."""

    def __init__(self, count, width):
        super().__init__()
        self.first, self.position = nn.Parameter(torch.zeros(width)), nn.Parameter(torch.zeros(count, width))

    def forward(self, x):
        return torch.cat([self.first.expand(len(x), 1, -1), x], 1) + self.position`,
  Attention: `class Attention(nn.Module):
    """Takes query, key and value side by side. Locality self-attention learns its temperature, and no token attends to itself."""

    def __init__(self, heads, locality):
        super().__init__()
        self.heads, self.temperature = heads, nn.Parameter(torch.ones(heads)) if locality else None

    def forward(self, x):
        q, k, v = x.unflatten(2, (3, self.heads, -1)).permute(2, 0, 3, 1, 4)
        if self.temperature is None:
            return F.scaled_dot_product_attention(q, k, v).transpose(1, 2).flatten(2)
        others = ~torch.eye(x.shape[1], dtype=torch.bool, device=x.device)
        return F.scaled_dot_product_attention(q * self.temperature[:, None, None], k, v, others, scale=1.0).transpose(1, 2).flatten(2)`,
  patches: `def patches(x, size, shift):
    """A row for each patch. With a shift, the image is first stacked with four moved copies."""
    if shift:
        x = torch.cat([x] + [F.pad(x, (right, -right, down, -down)) for down in (shift, -shift) for right in (shift, -shift)], 1)
    return x.unfold(2, size, size).unfold(3, size, size).permute(0, 2, 3, 4, 5, 1).flatten(3).flatten(1, 2)`,
}

const toPythonBool = (value: unknown) => (value ? 'True' : 'False')

/**
 * Returns null for a layer that cannot be exported. `x` and `y` are the Python names of its inputs.
 */
function toPythonLayer(
  { layer, shape }: Model['nodes'][number],
  inputShape: number[],
  [x, y]: string[],
  submoduleName: string,
  weights: Map<string, Tensor>,
): PythonLayer | null {
  // Returns a tensor with its axes permuted. The lab has [height, width, in, out] for a convolution
  // and [in, out] for a Linear layer; PyTorch has [out, in, height, width] and [out, in].
  const exportTensor = (
    { name }: { name: string },
    labShape = weights.get(name)?.shape ?? [],
    axisOrder = [...labShape.keys()],
  ) => ({
    shape: axisOrder.map((axis) => labShape[axis]),
    values: permuteAxes(weights.get(name)?.values ?? new Float32Array(), labShape, axisOrder),
  })
  const call = `${submoduleName}(${x})`
  const affineTensors = 'scale' in layer && {
    weight: exportTensor(layer.scale),
    bias: exportTensor(layer.bias),
  }
  switch (layer.op) {
    case 'whiten': {
      const weight = exportTensor(
        layer.filters,
        [WHITENING_SIDE, WHITENING_SIDE, inputShape[2], shape[2]],
        [3, 2, 0, 1],
      )
      const submodule = `nn.Conv2d(${inputShape[2]}, ${shape[2]}, ${WHITENING_SIDE}, bias=False).requires_grad_(False)`
      return {
        submodule,
        call: `${submoduleName}(F.pad(${x}, (1, 0, 1, 0), mode="replicate"))`,
        tensors: { weight },
      }
    }
    case 'conv': {
      const submodule = `nn.Conv2d(${inputShape[2]}, ${shape[2]}, ${layer.kernel[0]}, ${layer.stride[0]}, ${layer.pad[0]}, bias=${toPythonBool(layer.bias)})`
      return {
        submodule,
        call,
        tensors: {
          weight: exportTensor(layer.weight, undefined, [3, 2, 0, 1]),
          ...(layer.bias && { bias: exportTensor(layer.bias) }),
        },
      }
    }
    case 'dense': {
      const submodule = `nn.Linear(${layer.weight.shape.join(', ')}, bias=${toPythonBool(layer.bias)})`
      return {
        submodule,
        call,
        tensors: {
          weight: exportTensor(layer.weight, undefined, [1, 0]),
          ...(layer.bias && { bias: exportTensor(layer.bias) }),
        },
      }
    }
    case 'batch-norm': {
      const tensors = {
        ...affineTensors,
        running_mean: exportTensor(layer.mean),
        running_var: exportTensor(layer.variance),
      }
      const momentum = layer.momentum
      return {
        submodule: `nn.BatchNorm2d(${shape[2]}, ${layer.epsilon}, ${momentum})`,
        call,
        tensors,
      }
    }
    case 'group-norm':
    case 'evo-norm':
      return {
        submodule: `${layer.op === 'evo-norm' ? 'EvoNorm' : 'nn.GroupNorm'}(${layer.groups}, ${shape[2]}, ${layer.epsilon})`,
        call,
        tensors: { ...affineTensors },
      }
    case 'layer-norm':
      return {
        submodule: `nn.LayerNorm(${layer.scale.size}, ${layer.epsilon})`,
        call,
        tensors: { ...affineTensors },
      }
    case 'tokens':
      return {
        submodule: `Tokens(${shape.join(', ')})`,
        call,
        tensors: { first: exportTensor(layer.classToken), position: exportTensor(layer.position) },
      }
    case 'attention':
      return {
        submodule: `Attention(${layer.heads}, ${toPythonBool(layer.temperature)})`,
        call,
        tensors: layer.temperature ? { temperature: exportTensor(layer.temperature) } : {},
      }
    case 'relu':
    case 'gelu':
      return { call: `F.${layer.op}(${x})` }
    case 'dropout':
      return { call: `F.dropout(${x}, ${layer.rate}, self.training)` }
    case 'pool':
      return { call: `F.max_pool2d(${x}, ${layer.kernel[0]})` }
    case 'mean-pool':
      return { call: `${x}.mean((2, 3))` }
    case 'add':
      return { call: `${x} + ${y}` }
    case 'reshape':
      return {
        call: inputShape.length === 3 ? `${x}.permute(0, 2, 3, 1).flatten(1)` : `${x}.flatten(1)`,
      }
    case 'patches':
      return { call: `patches(${x}, ${layer.size}, ${layer.shift})` }
    case 'first-token':
      return { call: `${x}[:, 0]` }
    default:
      return null
  }
}

/**
 * Returns the files by name.
 * @throws LabError `model` for text, tables and the pretrained backbone
 */
export function createTorchFiles(trainedModel: TrainedModel): Record<string, string | Uint8Array> {
  if (isImported(trainedModel)) return { [STATE_DICT_FILE]: writeStateDict(trainedModel) }
  const unsupportedModelError = new LabError(
    'model',
    `--torch: got the model ${trainedModel.model}; allowed: models of images without the pretrained backbone`,
  )
  // `whyNot.pixelSettings` is set for data that are not images.
  if (getModelModality(trainedModel).whyNot.pixelSettings || usesBackbone(trainedModel))
    throw unsupportedModelError
  const { classNames, imageShape, mean, std } = trainedModel
  const model = buildTrainedModel(trainedModel)
  const weights = new Map(
    listTensors(model, trainedModel.weights).map((tensor) => [tensor.name, tensor]),
  )
  const initLines: string[] = []
  const forwardLines: string[] = []
  const tensors: Tensor[] = []
  // Node 0 is the input. In Python, the output of node i is the variable `xi`.
  for (const [i, node] of [...model.nodes.entries()].slice(1)) {
    const name = node.name.replace(/\W/g, '_')
    const inputs = node.inputs.map((input) => `x${input}`)
    const layer = toPythonLayer(
      node,
      model.nodes[node.inputs[0]].shape,
      inputs,
      `self.${name}`,
      weights,
    )
    if (!layer) throw unsupportedModelError
    if (layer.submodule) initLines.push(`self.${name} = ${layer.submodule}`)
    forwardLines.push(`x${i} = ${layer.call}`)
    for (const [part, tensor] of Object.entries(layer.tensors ?? {}))
      tensors.push({ name: `${name}.${part}`, ...tensor })
  }
  const indentMethodBody = (code: string[]) => code.map((line) => `        ${line}`).join('\n')
  const usedHelpers = Object.entries(pythonHelpers).filter(([name]) =>
    [...initLines, ...forwardLines].some((line) => line.includes(`= ${name}(`)),
  )
  const [height, width, channels] = imageShape
  // A list of strings in JSON is one in Python too.
  const moduleSource = `"""${trainedModel.model}, trained in Tabswarm. Needs torch and safetensors.

    from model import CLASSES, load
    CLASSES[load()(images)[0].argmax()]    # images: [batch, ${channels}, ${height}, ${width}], from 0 to 1
"""

from pathlib import Path

import torch
import torch.nn.functional as F
from safetensors.torch import load_file
from torch import nn

CLASSES = ${JSON.stringify(classNames)}
MEAN, STD = ${JSON.stringify(mean)}, ${JSON.stringify(std)}


${usedHelpers.map(([, code]) => `${code}\n\n\n`).join('')}class Model(nn.Module):
    def __init__(self):
        super().__init__()
${indentMethodBody(initLines)}

    def forward(self, images):
        x0 = (images - images.new_tensor(MEAN)[:, None, None]) / images.new_tensor(STD)[:, None, None]
${indentMethodBody(forwardLines)}
        return x${forwardLines.length}


def load():
    model = Model()
    model.load_state_dict(load_file(Path(__file__).with_name("${STATE_DICT_FILE}")))
    return model.eval()
`
  return {
    'model.py': moduleSource,
    [STATE_DICT_FILE]: encodeSafetensors(tensors, { format: 'pt' }),
  }
}
