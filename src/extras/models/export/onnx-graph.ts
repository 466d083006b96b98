/*
 * The part of the ONNX format that a trained model needs. Field numbers are those of onnx.proto
 * (https://github.com/onnx/onnx/blob/main/onnx/onnx.proto).
 */

import { PbfWriter } from 'pbf'

const IR_VERSION = 8
const OPSET = 17
export const FLOAT = 1
const INT64 = 7

type Attribute = number | number[] | string
type OnnxValues = Float32Array | number[]

/** Writes an ONNX graph node by node. Tensors are identified by their names. */
export class OnnxGraph {
  private readonly graph = new PbfWriter()
  private names = 0

  constructor(name: string) {
    this.graph.writeStringField(2, name)
  }

  /**
   * Adds an operation and returns the name of its output. Numbers in attributes are whole, except
   * `epsilon`.
   */
  node(
    operation: string,
    inputs: string[],
    attributes: Record<string, Attribute> = {},
    output = this.newName(operation),
  ): string {
    this.graph.writeMessage(1, writeNode, { operation, inputs, attributes, outputs: [output] })
    return output
  }

  /** Splits a tensor into equal parts along its last axis. */
  split(input: string, parts: number): string[] {
    const outputs = Array.from({ length: parts }, () => this.newName('Split'))
    this.graph.writeMessage(1, writeNode, {
      operation: 'Split',
      inputs: [input],
      attributes: { axis: -1 },
      outputs,
    })
    return outputs
  }

  /** Adds constant float values. */
  floats(values: OnnxValues, shape: number[]): string {
    return this.constant(FLOAT, shape, new Uint8Array(Float32Array.from(values).buffer))
  }

  /** Adds constant whole numbers, for example for a shape. */
  integers(values: number[], shape = [values.length]): string {
    return this.constant(INT64, shape, new Uint8Array(BigInt64Array.from(values, BigInt).buffer))
  }

  /** Returns the file. The first dimension of input and output is the number of images. */
  file(
    input: { name: string; shape: number[] },
    output: { name: string; shape: number[] },
    metadata: Record<string, string>,
  ): Uint8Array<ArrayBuffer> {
    this.graph.writeMessage(11, writeValue, input)
    this.graph.writeMessage(12, writeValue, output)
    const file = new PbfWriter()
    file.writeVarintField(1, IR_VERSION)
    file.writeStringField(2, 'tabswarm')
    file.writeBytesField(7, this.graph.finish())
    file.writeMessage(8, (version: number, to) => to.writeVarintField(2, version), OPSET)
    for (const entry of Object.entries(metadata)) file.writeMessage(14, writeEntry, entry)
    return file.finish() as Uint8Array<ArrayBuffer>
  }

  private constant(type: number, shape: number[], bytes: Uint8Array): string {
    const name = this.newName('constant')
    this.graph.writeMessage(5, writeTensor, { name, type, shape, bytes })
    return name
  }

  private newName(of: string): string {
    return `${of}_${this.names++}`
  }
}

interface OnnxNode {
  operation: string
  inputs: string[]
  outputs: string[]
  attributes: Record<string, Attribute>
}

function writeNode({ operation, inputs, outputs, attributes }: OnnxNode, to: PbfWriter): void {
  for (const input of inputs) to.writeStringField(1, input)
  for (const output of outputs) to.writeStringField(2, output)
  to.writeStringField(4, operation)
  for (const attribute of Object.entries(attributes)) to.writeMessage(5, writeAttribute, attribute)
}

const attributeTypes = { float: 1, int: 2, string: 3, ints: 7 }

function writeAttribute([name, value]: [string, Attribute], to: PbfWriter): void {
  to.writeStringField(1, name)
  if (typeof value === 'string') {
    to.writeBytesField(4, new TextEncoder().encode(value))
    to.writeVarintField(20, attributeTypes.string)
  } else if (Array.isArray(value)) {
    for (const one of value) to.writeVarintField(8, one)
    to.writeVarintField(20, attributeTypes.ints)
  } else if (name !== 'epsilon') {
    to.writeVarintField(3, value)
    to.writeVarintField(20, attributeTypes.int)
  } else {
    to.writeFloatField(2, value)
    to.writeVarintField(20, attributeTypes.float)
  }
}

function writeTensor(
  { name, type, shape, bytes }: { name: string; type: number; shape: number[]; bytes: Uint8Array },
  to: PbfWriter,
): void {
  for (const size of shape) to.writeVarintField(1, size)
  to.writeVarintField(2, type)
  to.writeStringField(8, name)
  to.writeBytesField(9, bytes)
}

function writeValue({ name, shape }: { name: string; shape: number[] }, to: PbfWriter): void {
  to.writeStringField(1, name)
  to.writeMessage(2, (_: null, type) => type.writeMessage(1, writeTensorType, shape), null)
}

function writeTensorType(shape: number[], to: PbfWriter): void {
  to.writeVarintField(1, FLOAT)
  to.writeMessage(2, writeShape, shape)
}

function writeShape(shape: number[], to: PbfWriter): void {
  to.writeMessage(1, (name: string, dimension) => dimension.writeStringField(2, name), 'pictures')
  for (const size of shape)
    to.writeMessage(1, (value: number, dimension) => dimension.writeVarintField(1, value), size)
}

function writeEntry([key, value]: [string, string], to: PbfWriter): void {
  to.writeStringField(1, key)
  to.writeStringField(2, value)
}
