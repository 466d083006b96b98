/*
 * Reads the parts of an ONNX file that describe a network. Field numbers are those of
 * https://github.com/onnx/onnx/blob/main/onnx/onnx.proto.
 */

import { PbfReader } from 'pbf'
import { LabError } from '../../../engine/index.ts'

export interface OnnxTensor {
  name: string
  shape: number[]
  /** a number of TensorProto.DataType */
  type: number
  raw?: Uint8Array
  /** the values of a tensor without `raw` */
  listed: number[]
  /** `location`, `offset` and `length` of values in another file */
  external: Map<string, string>
}

export interface OnnxNode {
  name: string
  /** with its domain, if it is not ONNX's own */
  op: string
  inputs: string[]
  outputs: string[]
  /** A single number is a list of one. */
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
  /** what tabswarm_export.py has recorded, as JSON */
  record: string
  producer: string
}

/** Exporters write dozens of nodes for one attention or GroupNorm. */
const MAX_NODES = 50_000
/**
 * Of lists outside of `raw`, and of all messages together. Each becomes an object that is far
 * larger than its bytes.
 */
const MAX_ENTRIES = 2_000_000
const SIGNATURE = 'pkg.torch.export.ExportedProgram.graph_signature'
const LENGTH_DELIMITED = 2

type Fields = Record<number, (from: PbfReader) => unknown>

/** @throws LabError `model` whose message continues a sentence that begins with the file's name */
export function readOnnxFile(bytes: Uint8Array): OnnxFile {
  const file: OnnxFile = {
    opset: 0,
    nodes: [],
    initializers: [],
    inputs: [],
    outputs: [],
    signature: '',
    record: '',
    producer: '',
  }
  let entries = 0
  const count = (more: number) => {
    entries += more
    if (entries > MAX_ENTRIES || file.nodes.length > MAX_NODES)
      throw new LabError(
        'model',
        `is too large: allowed are ${MAX_NODES} nodes, and ${MAX_ENTRIES} entries beside the raw weights`,
      )
  }
  /** Pbf trusts lengths, so each message gets a reader that ends with it. */
  const bytesOf = (from: PbfReader) => {
    const part = from.readBytes()
    if (from.type !== LENGTH_DELIMITED || from.pos > from.length)
      throw new RangeError('a field is cut off')
    return part
  }
  const read = (part: Uint8Array, fields: Fields) =>
    new PbfReader(part).readFields((field, _, from) => {
      count(1)
      fields[field]?.(from)
    }, null)
  const inner = (fields: Fields) => (from: PbfReader) => read(bytesOf(from), fields)
  const text = (from: PbfReader) => new TextDecoder().decode(bytesOf(from))
  /** Repeated numbers may be packed or not. */
  const list = (into: number[], one: (from: PbfReader) => number) => (from: PbfReader) => {
    if (from.type !== LENGTH_DELIMITED) return into.push(one(from))
    for (const packed = new PbfReader(bytesOf(from)); packed.pos < packed.length; count(1))
      into.push(one(packed))
  }
  const integers = (into: number[]) => list(into, (from) => from.readVarint(true))
  const floats = (into: number[]) => list(into, (from) => from.readFloat())
  /** Returns a reader that keeps a value in this object. */
  const to =
    <Holder, Key extends keyof Holder>(
      holder: Holder,
      key: Key,
      value: (from: PbfReader) => Holder[Key],
    ) =>
    (from: PbfReader) => {
      holder[key] = value(from)
    }
  const entryOf = (from: PbfReader) => {
    const entry = { key: '', value: '' }
    inner({ 1: to(entry, 'key', text), 2: to(entry, 'value', text) })(from)
    return [entry.key, entry.value] as const
  }

  function tensorOf(from: PbfReader): OnnxTensor {
    const tensor: OnnxTensor = { name: '', shape: [], type: 0, listed: [], external: new Map() }
    const { shape, listed, external } = tensor
    inner({
      1: integers(shape),
      2: to(tensor, 'type', (from) => from.readVarint()),
      4: floats(listed),
      5: integers(listed),
      7: integers(listed),
      8: to(tensor, 'name', text),
      9: to(tensor, 'raw', bytesOf),
      10: list(listed, (from) => from.readDouble()),
      13: (from) => external.set(...entryOf(from)),
    })(from)
    return tensor
  }

  function attributeOf(from: PbfReader) {
    const numbers: number[] = []
    const own = { name: '', value: numbers as number[] | string | OnnxTensor }
    const [some, whole] = [floats(numbers), integers(numbers)]
    inner({
      1: to(own, 'name', text),
      2: some,
      3: whole,
      4: to(own, 'value', text),
      5: to(own, 'value', tensorOf),
      7: some,
      8: whole,
    })(from)
    return [own.name, own.value] as const
  }

  function nodeOf(from: PbfReader): OnnxNode {
    const node = {
      name: '',
      op: '',
      domain: '',
      inputs: [] as string[],
      outputs: [] as string[],
      attributes: new Map(),
    }
    inner({
      1: (from) => node.inputs.push(text(from)),
      2: (from) => node.outputs.push(text(from)),
      3: to(node, 'name', text),
      4: to(node, 'op', text),
      5: (from) => node.attributes.set(...attributeOf(from)),
      7: to(node, 'domain', text),
    })(from)
    return {
      ...node,
      name: node.name || node.outputs[0] || '',
      op: isOwn(node.domain) ? node.op : `${node.domain}.${node.op}`,
    }
  }

  function namedValue(from: PbfReader) {
    const value = { name: '', shape: [] as number[] }
    const dimension = (from: PbfReader) =>
      inner({ 1: to(value.shape, value.shape.push(0) - 1, (from) => from.readVarint(true)) })(from)
    inner({ 1: to(value, 'name', text), 2: inner({ 1: inner({ 2: inner({ 1: dimension }) }) }) })(
      from,
    )
    return value
  }

  function metadata(from: PbfReader) {
    const [key, value] = entryOf(from)
    if (key === SIGNATURE) file.signature = value
    if (key === 'tabswarm') file.record = value
  }

  const graph: Fields = {
    1: (from) => file.nodes.push(nodeOf(from)),
    5: (from) => file.initializers.push(tensorOf(from)),
    11: (from) => file.inputs.push(namedValue(from)),
    12: (from) => file.outputs.push(namedValue(from).name),
    16: metadata,
  }
  const opset = (from: PbfReader) => {
    const set = { domain: '', version: 0 }
    inner({ 1: to(set, 'domain', text), 2: to(set, 'version', (from) => from.readVarint()) })(from)
    if (isOwn(set.domain)) file.opset = set.version
  }
  try {
    read(bytes, { 2: to(file, 'producer', text), 7: inner(graph), 8: opset, 14: metadata })
  } catch (error) {
    if (error instanceof LabError) throw error
    file.opset = 0
  }
  if (file.opset === 0 || file.nodes.length === 0)
    throw new LabError('model', 'is no ONNX file, or is cut off')
  return file
}

const isOwn = (domain: string) => domain === '' || domain === 'ai.onnx'
