/*
 * The part of the ONNX format that a trained model needs. Field numbers are those of onnx.proto
 * (https://github.com/onnx/onnx/blob/main/onnx/onnx.proto).
 */

import { PbfWriter } from 'pbf'

const IR_VERSION = 8
const OPSET = 17
export const ONNX_FLOAT_TYPE = 1
const INT64 = 7

type Attribute = number | number[] | string
type OnnxValues = Float32Array | number[]

/** Writes an ONNX graph node by node. Tensors are identified by their names. */
export class OnnxGraph {
  private readonly graph = new PbfWriter()
  private nameCount = 0

  constructor(name: string) {
    this.graph.writeStringField(2, name)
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
    this.graph.writeMessage(1, writeNode, { operation, inputs, attributes, outputs: [output] })
    return output
  }

  /** Splits a tensor into equal parts along its last axis. */
  addSplit(input: string, parts: number): string[] {
    const outputs = Array.from({ length: parts }, () => this.createName('Split'))
    this.graph.writeMessage(1, writeNode, {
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
    return this.addConstant(INT64, shape, new Uint8Array(BigInt64Array.from(values, BigInt).buffer))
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
    this.graph.writeMessage(11, writeValueInfo, input)
    this.graph.writeMessage(12, writeValueInfo, output)
    const file = new PbfWriter()
    file.writeVarintField(1, IR_VERSION)
    file.writeStringField(2, 'tabswarm')
    file.writeBytesField(7, this.graph.finish())
    file.writeMessage(8, (version: number, writer) => writer.writeVarintField(2, version), OPSET)
    for (const entry of Object.entries(metadata)) file.writeMessage(14, writeMetadataEntry, entry)
    return file.finish() as Uint8Array<ArrayBuffer>
  }

  private addConstant(type: number, shape: number[], bytes: Uint8Array): string {
    const name = this.createName('constant')
    this.graph.writeMessage(5, writeTensor, { name, type, shape, bytes })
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
  for (const input of inputs) writer.writeStringField(1, input)
  for (const output of outputs) writer.writeStringField(2, output)
  writer.writeStringField(4, operation)
  for (const attribute of Object.entries(attributes))
    writer.writeMessage(5, writeAttribute, attribute)
}

const attributeTypes = { float: 1, int: 2, string: 3, ints: 7 }

function writeAttribute([name, value]: [string, Attribute], writer: PbfWriter): void {
  writer.writeStringField(1, name)
  if (typeof value === 'string') {
    writer.writeBytesField(4, new TextEncoder().encode(value))
    writer.writeVarintField(20, attributeTypes.string)
  } else if (Array.isArray(value)) {
    for (const element of value) writer.writeVarintField(8, element)
    writer.writeVarintField(20, attributeTypes.ints)
  } else if (name !== 'epsilon') {
    writer.writeVarintField(3, value)
    writer.writeVarintField(20, attributeTypes.int)
  } else {
    writer.writeFloatField(2, value)
    writer.writeVarintField(20, attributeTypes.float)
  }
}

function writeTensor(
  { name, type, shape, bytes }: { name: string; type: number; shape: number[]; bytes: Uint8Array },
  writer: PbfWriter,
): void {
  for (const size of shape) writer.writeVarintField(1, size)
  writer.writeVarintField(2, type)
  writer.writeStringField(8, name)
  writer.writeBytesField(9, bytes)
}

function writeValueInfo(
  { name, shape }: { name: string; shape: number[] },
  writer: PbfWriter,
): void {
  writer.writeStringField(1, name)
  writer.writeMessage(2, (_: null, type) => type.writeMessage(1, writeTensorType, shape), null)
}

function writeTensorType(shape: number[], writer: PbfWriter): void {
  writer.writeVarintField(1, ONNX_FLOAT_TYPE)
  writer.writeMessage(2, writeShape, shape)
}

function writeShape(shape: number[], writer: PbfWriter): void {
  writer.writeMessage(
    1,
    (name: string, dimension) => dimension.writeStringField(2, name),
    'pictures',
  )
  for (const size of shape)
    writer.writeMessage(1, (value: number, dimension) => dimension.writeVarintField(1, value), size)
}

function writeMetadataEntry([key, value]: [string, string], writer: PbfWriter): void {
  writer.writeStringField(1, key)
  writer.writeStringField(2, value)
}
