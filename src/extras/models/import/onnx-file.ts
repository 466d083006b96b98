/*
 * Reads the parts of an ONNX file that describe a network. Field numbers are those of
 * https://github.com/onnx/onnx/blob/main/onnx/onnx.proto.
 */

import { PbfReader } from 'pbf'
import { LabError } from '../../../engine/index.ts'

export interface OnnxTensor {
  name: string
  shape: number[]
  /** A value of TensorProto.DataType. */
  type: number
  raw?: Uint8Array
  /** The values of a tensor that has no `raw` bytes. */
  typedValues: number[]
  /** The `location`, `offset` and `length` of values that are stored in another file. */
  external: Map<string, string>
}

export interface OnnxNode {
  name: string
  /** The operator's name, prefixed with its domain unless that is ONNX's standard one. */
  op: string
  inputs: string[]
  outputs: string[]
  /** A single number is stored as a list with one element. */
  attributes: Map<string, number[] | string | OnnxTensor>
}

export interface OnnxFile {
  opset: number
  nodes: OnnxNode[]
  initializers: OnnxTensor[]
  /** A dimension with a name in place of a size is 0. */
  inputs: { name: string; shape: number[] }[]
  outputs: string[]
  /**
   * The list of PyTorch's parameters and buffers. All other metadata, with the author's paths and
   * source lines, is skipped.
   */
  signature: string
  /** The JSON in which tabswarm_export.py has recorded how the model trains, or ''. */
  trainingRecord: string
  producer: string
  /** The lab's own export lists its classes in the metadata. */
  hasClassNames: boolean
}

/** Exporters write dozens of nodes for one attention or GroupNorm. */
const MAX_NODES = 50_000
/**
 * The limit for all protobuf fields and list elements together, apart from `raw` bytes. Each
 * becomes an object that is far larger than its encoding.
 */
const MAX_ENTRIES = 2_000_000
const SIGNATURE_KEY = 'pkg.torch.export.ExportedProgram.graph_signature'
const LENGTH_DELIMITED_WIRE_TYPE = 2

/** The reader for each field number of a message. Other fields are skipped. */
type FieldReaders = Record<number, (reader: PbfReader) => unknown>

/**
 * Decodes the protobuf messages of an ONNX file.
 * @throws LabError `model`. The caller must put the file's name in front of its message
 */
export function readOnnxFile(bytes: Uint8Array): OnnxFile {
  const file: OnnxFile = {
    opset: 0,
    nodes: [],
    initializers: [],
    inputs: [],
    outputs: [],
    signature: '',
    trainingRecord: '',
    producer: '',
    hasClassNames: false,
  }
  let entryCount = 0
  const countEntries = (addedCount: number) => {
    entryCount += addedCount
    if (entryCount > MAX_ENTRIES || file.nodes.length > MAX_NODES)
      throw new LabError(
        'model',
        `is too large: allowed are ${MAX_NODES} nodes, and ${MAX_ENTRIES} entries beside the raw weights`,
      )
  }
  /**
   * Reads a length-delimited field. Pbf trusts lengths, so each message gets a reader of its own.
   */
  const readBytes = (reader: PbfReader) => {
    const fieldBytes = reader.readBytes()
    if (reader.type !== LENGTH_DELIMITED_WIRE_TYPE || reader.pos > reader.length)
      throw new RangeError('a field is cut off')
    return fieldBytes
  }
  const readMessage = (fieldBytes: Uint8Array, fields: FieldReaders) =>
    new PbfReader(fieldBytes).readFields((field, _, reader) => {
      countEntries(1)
      fields[field]?.(reader)
    }, null)
  const createMessageReader = (fields: FieldReaders) => (reader: PbfReader) =>
    readMessage(readBytes(reader), fields)
  const readText = (reader: PbfReader) => new TextDecoder().decode(readBytes(reader))
  /**
   * Returns a reader that appends a repeated number field, which may be packed or not, to a list.
   */
  const createListReader =
    (target: number[], readElement: (reader: PbfReader) => number) => (reader: PbfReader) => {
      if (reader.type !== LENGTH_DELIMITED_WIRE_TYPE) return target.push(readElement(reader))
      const packedReader = new PbfReader(readBytes(reader))
      while (packedReader.pos < packedReader.length) {
        target.push(readElement(packedReader))
        countEntries(1)
      }
    }
  const createIntegersReader = (target: number[]) =>
    createListReader(target, (reader) => reader.readVarint(true))
  const createFloatsReader = (target: number[]) =>
    createListReader(target, (reader) => reader.readFloat())
  /** Returns a reader that assigns the field's value to target[key]. */
  const createAssigner =
    <Target, Key extends keyof Target>(
      target: Target,
      key: Key,
      readValue: (reader: PbfReader) => Target[Key],
    ) =>
    (reader: PbfReader) => {
      target[key] = readValue(reader)
    }
  const readKeyValue = (reader: PbfReader) => {
    const entry = { key: '', value: '' }
    createMessageReader({
      1: createAssigner(entry, 'key', readText),
      2: createAssigner(entry, 'value', readText),
    })(reader)
    return [entry.key, entry.value] as const
  }

  /** Reads a TensorProto. Fields 4, 5, 7 and 10 have floats, int32s, int64s and doubles. */
  function readTensor(reader: PbfReader): OnnxTensor {
    const tensor: OnnxTensor = {
      name: '',
      shape: [],
      type: 0,
      typedValues: [],
      external: new Map(),
    }
    const { shape, typedValues, external } = tensor
    createMessageReader({
      1: createIntegersReader(shape),
      2: createAssigner(tensor, 'type', (reader) => reader.readVarint()),
      4: createFloatsReader(typedValues),
      5: createIntegersReader(typedValues),
      7: createIntegersReader(typedValues),
      8: createAssigner(tensor, 'name', readText),
      9: createAssigner(tensor, 'raw', readBytes),
      10: createListReader(typedValues, (reader) => reader.readDouble()),
      13: (reader) => external.set(...readKeyValue(reader)),
    })(reader)
    return tensor
  }

  /** Reads an AttributeProto. Fields 2 and 3 have one number, and 7 and 8 a list. */
  function readAttribute(reader: PbfReader) {
    const numbers: number[] = []
    const attribute = { name: '', value: numbers as number[] | string | OnnxTensor }
    const readFloats = createFloatsReader(numbers)
    const readIntegers = createIntegersReader(numbers)
    createMessageReader({
      1: createAssigner(attribute, 'name', readText),
      2: readFloats,
      3: readIntegers,
      4: createAssigner(attribute, 'value', readText),
      5: createAssigner(attribute, 'value', readTensor),
      7: readFloats,
      8: readIntegers,
    })(reader)
    return [attribute.name, attribute.value] as const
  }

  function readNode(reader: PbfReader): OnnxNode {
    const node = {
      name: '',
      op: '',
      domain: '',
      inputs: [] as string[],
      outputs: [] as string[],
      attributes: new Map(),
    }
    createMessageReader({
      1: (reader) => node.inputs.push(readText(reader)),
      2: (reader) => node.outputs.push(readText(reader)),
      3: createAssigner(node, 'name', readText),
      4: createAssigner(node, 'op', readText),
      5: (reader) => node.attributes.set(...readAttribute(reader)),
      7: createAssigner(node, 'domain', readText),
    })(reader)
    return {
      ...node,
      name: node.name || node.outputs[0] || '',
      op: isStandardDomain(node.domain) ? node.op : `${node.domain}.${node.op}`,
    }
  }

  function readValueInfo(reader: PbfReader) {
    const valueInfo = { name: '', shape: [] as number[] }
    const readDimension = (reader: PbfReader) => {
      // The size stays 0 if the dimension has only a name.
      const axis = valueInfo.shape.push(0) - 1
      createMessageReader({
        1: createAssigner(valueInfo.shape, axis, (reader) => reader.readVarint(true)),
      })(reader)
    }
    const readShape = createMessageReader({ 1: readDimension })
    const readTensorType = createMessageReader({ 2: readShape })
    const readType = createMessageReader({ 1: readTensorType })
    createMessageReader({ 1: createAssigner(valueInfo, 'name', readText), 2: readType })(reader)
    return valueInfo
  }

  function readMetadata(reader: PbfReader) {
    const [key, value] = readKeyValue(reader)
    if (key === SIGNATURE_KEY) file.signature = value
    if (key === 'tabswarm') file.trainingRecord = value
    if (key === 'classNames') file.hasClassNames = true
  }

  const graphFields: FieldReaders = {
    1: (reader) => file.nodes.push(readNode(reader)),
    5: (reader) => file.initializers.push(readTensor(reader)),
    11: (reader) => file.inputs.push(readValueInfo(reader)),
    12: (reader) => file.outputs.push(readValueInfo(reader).name),
    16: readMetadata,
  }
  const readOpset = (reader: PbfReader) => {
    const operatorSet = { domain: '', version: 0 }
    createMessageReader({
      1: createAssigner(operatorSet, 'domain', readText),
      2: createAssigner(operatorSet, 'version', (reader) => reader.readVarint()),
    })(reader)
    if (isStandardDomain(operatorSet.domain)) file.opset = operatorSet.version
  }
  try {
    readMessage(bytes, {
      2: createAssigner(file, 'producer', readText),
      7: createMessageReader(graphFields),
      8: readOpset,
      14: readMetadata,
    })
  } catch (error) {
    if (error instanceof LabError) throw error
    file.opset = 0
  }
  if (file.opset === 0 || file.nodes.length === 0)
    throw new LabError('model', 'is no ONNX file, or is cut off')
  return file
}

const isStandardDomain = (domain: string) => domain === '' || domain === 'ai.onnx'
