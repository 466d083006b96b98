/*
 * The part of the ONNX format that a trained model needs. Field numbers are those of onnx.proto
 * (https://github.com/onnx/onnx/blob/main/onnx/onnx.proto).
 */

import { PbfWriter } from 'pbf'

const IR_VERSION = 8
const OPSET = 17
/** The codes of two element types, from `TensorProto.DataType`. */
export const ONNX_FLOAT_TYPE = 1
const ONNX_INT64_TYPE = 7

// The field numbers of each protobuf message.
const MODEL = { irVersion: 1, producerName: 2, graph: 7, opsetImport: 8, metadataProps: 14 }
const OPERATOR_SET = { version: 2 }
const GRAPH = { node: 1, name: 2, initializer: 5, input: 11, output: 12 }
const NODE = { input: 1, output: 2, opType: 4, attribute: 5 }
const ATTRIBUTE = { name: 1, float: 2, int: 3, string: 4, ints: 8, type: 20 }
const TENSOR = { dims: 1, dataType: 2, name: 8, rawData: 9 }
const VALUE_INFO = { name: 1, type: 2 }
const TYPE = { tensorType: 1 }
const TENSOR_TYPE = { elementType: 1, shape: 2 }
const SHAPE = { dimension: 1 }
const DIMENSION = { size: 1, name: 2 }
const METADATA_ENTRY = { key: 1, value: 2 }

type Attribute = number | number[] | string
type OnnxValues = Float32Array | number[]

/** Writes an ONNX graph node by node. Tensors are identified by their names. */
export class OnnxGraph {
  private readonly graph = new PbfWriter()
  private nameCount = 0

  constructor(name: string) {
    this.graph.writeStringField(GRAPH.name, name)
  }

  /**
   * Adds an operation and returns the name of its output. Numeric attributes are written as
   * integers, except `epsilon`.
   */
  addNode(
    operation: string,
    inputs: string[],
    attributes: Record<string, Attribute> = {},
    output = this.createName(operation),
  ): string {
    this.graph.writeMessage(GRAPH.node, writeNode, {
      operation,
      inputs,
      attributes,
      outputs: [output],
    })
    return output
  }

  /** Splits a tensor into equal parts along its last axis. */
  addSplit(input: string, parts: number): string[] {
    const outputs = Array.from({ length: parts }, () => this.createName('Split'))
    this.graph.writeMessage(GRAPH.node, writeNode, {
      operation: 'Split',
      inputs: [input],
      attributes: { axis: -1 },
      outputs,
    })
    return outputs
  }

  /** Adds constant float values. */
  addFloats(values: OnnxValues, shape: number[]): string {
    return this.addConstant(
      ONNX_FLOAT_TYPE,
      shape,
      new Uint8Array(Float32Array.from(values).buffer),
    )
  }

  /** Adds constant integers, for example for a shape. */
  addIntegers(values: number[], shape = [values.length]): string {
    return this.addConstant(
      ONNX_INT64_TYPE,
      shape,
      new Uint8Array(BigInt64Array.from(values, BigInt).buffer),
    )
  }

  /**
   * Returns the bytes of the ONNX file. Input and output get a dynamic batch dimension in front of
   * their shapes.
   */
  encodeFile(
    input: { name: string; shape: number[] },
    output: { name: string; shape: number[] },
    metadata: Record<string, string>,
  ): Uint8Array<ArrayBuffer> {
    this.graph.writeMessage(GRAPH.input, writeValueInfo, input)
    this.graph.writeMessage(GRAPH.output, writeValueInfo, output)
    const file = new PbfWriter()
    file.writeVarintField(MODEL.irVersion, IR_VERSION)
    file.writeStringField(MODEL.producerName, 'tabswarm')
    file.writeBytesField(MODEL.graph, this.graph.finish())
    file.writeMessage(
      MODEL.opsetImport,
      (version: number, writer) => writer.writeVarintField(OPERATOR_SET.version, version),
      OPSET,
    )
    for (const entry of Object.entries(metadata))
      file.writeMessage(MODEL.metadataProps, writeMetadataEntry, entry)
    return file.finish() as Uint8Array<ArrayBuffer>
  }

  private addConstant(type: number, shape: number[], bytes: Uint8Array): string {
    const name = this.createName('constant')
    this.graph.writeMessage(GRAPH.initializer, writeTensor, { name, type, shape, bytes })
    return name
  }

  private createName(prefix: string): string {
    return `${prefix}_${this.nameCount++}`
  }
}

interface OnnxNode {
  operation: string
  inputs: string[]
  outputs: string[]
  attributes: Record<string, Attribute>
}

function writeNode({ operation, inputs, outputs, attributes }: OnnxNode, writer: PbfWriter): void {
  for (const input of inputs) writer.writeStringField(NODE.input, input)
  for (const output of outputs) writer.writeStringField(NODE.output, output)
  writer.writeStringField(NODE.opType, operation)
  for (const attribute of Object.entries(attributes))
    writer.writeMessage(NODE.attribute, writeAttribute, attribute)
}

const attributeTypeCodes = { float: 1, int: 2, string: 3, ints: 7 }

function writeAttribute([name, value]: [string, Attribute], writer: PbfWriter): void {
  writer.writeStringField(ATTRIBUTE.name, name)
  if (typeof value === 'string') {
    writer.writeBytesField(ATTRIBUTE.string, new TextEncoder().encode(value))
    writer.writeVarintField(ATTRIBUTE.type, attributeTypeCodes.string)
  } else if (Array.isArray(value)) {
    for (const element of value) writer.writeVarintField(ATTRIBUTE.ints, element)
    writer.writeVarintField(ATTRIBUTE.type, attributeTypeCodes.ints)
  } else if (name !== 'epsilon') {
    writer.writeVarintField(ATTRIBUTE.int, value)
    writer.writeVarintField(ATTRIBUTE.type, attributeTypeCodes.int)
  } else {
    writer.writeFloatField(ATTRIBUTE.float, value)
    writer.writeVarintField(ATTRIBUTE.type, attributeTypeCodes.float)
  }
}

function writeTensor(
  { name, type, shape, bytes }: { name: string; type: number; shape: number[]; bytes: Uint8Array },
  writer: PbfWriter,
): void {
  for (const size of shape) writer.writeVarintField(TENSOR.dims, size)
  writer.writeVarintField(TENSOR.dataType, type)
  writer.writeStringField(TENSOR.name, name)
  writer.writeBytesField(TENSOR.rawData, bytes)
}

function writeValueInfo(
  { name, shape }: { name: string; shape: number[] },
  writer: PbfWriter,
): void {
  writer.writeStringField(VALUE_INFO.name, name)
  writer.writeMessage(
    VALUE_INFO.type,
    (_: null, type) => type.writeMessage(TYPE.tensorType, writeTensorType, shape),
    null,
  )
}

function writeTensorType(shape: number[], writer: PbfWriter): void {
  writer.writeVarintField(TENSOR_TYPE.elementType, ONNX_FLOAT_TYPE)
  writer.writeMessage(TENSOR_TYPE.shape, writeShape, shape)
}

function writeShape(shape: number[], writer: PbfWriter): void {
  // The batch dimension is dynamic, so it has a name in place of a size.
  writer.writeMessage(
    SHAPE.dimension,
    (name: string, dimension) => dimension.writeStringField(DIMENSION.name, name),
    'pictures',
  )
  for (const size of shape)
    writer.writeMessage(
      SHAPE.dimension,
      (value: number, dimension) => dimension.writeVarintField(DIMENSION.size, value),
      size,
    )
}

function writeMetadataEntry([key, value]: [string, string], writer: PbfWriter): void {
  writer.writeStringField(METADATA_ENTRY.key, key)
  writer.writeStringField(METADATA_ENTRY.value, value)
}
