/*
 * Reads Python's pickle format, protocols 2 to 5, as data. A pickle is a program for a stack
 * machine that may call any Python function. Here nothing is ever called: a call becomes a
 * `PickledCall` that only records its name and arguments, and names that the caller has not listed
 * are refused. The opcodes are those of Python's module `pickletools`, as far as dictionaries of
 * lists, numbers, strings and NumPy arrays need them.
 */

import { LabError, quoteValue } from '../../base/errors.ts'
import type { NamedBytes } from '../dataset.ts'

/**
 * Lists and tuples are arrays. Python's `bytes`, and the `str` of Python 2, are views into the
 * file.
 */
export type PickleValue =
  | null
  | boolean
  | number
  | string
  | Uint8Array
  | PickleValue[]
  | Map<string, PickleValue>
  | PickledGlobal
  | PickledCall

class PickledGlobal {
  /** @param name with its module, such as `numpy.dtype` */
  constructor(readonly name: string) {}
}

export class PickledCall {
  /** What Python would pass to `__setstate__` of the result. */
  state: PickleValue = null
  constructor(
    readonly name: string,
    readonly args: PickleValue[],
  ) {}
}

const PROTO = 0x80
const STOP = 0x2e
const NEWLINE = 0x0a
const utf8 = new TextDecoder()

/** Returns the text of a string of Python 2 or 3, and undefined for other values. */
export function decodePickledText(value: PickleValue | undefined): string | undefined {
  // In protocol 2, Python 3 writes `bytes` as a call.
  const text =
    value instanceof PickledCall && value.name === '_codecs.encode' ? value.args[0] : value
  if (text instanceof Uint8Array) return utf8.decode(text)
  return typeof text === 'string' ? text : undefined
}

/**
 * @param allowedGlobals the functions and classes that the file may name
 * @throws LabError `dataset` that names the file, the byte offset and what is there
 */
export function readPickle(file: NamedBytes, allowedGlobals: readonly string[]): PickleValue {
  const machine = new PickleMachine(file, allowedGlobals)
  if (file.bytes[0] !== PROTO)
    machine.fail('expected a pickle of protocol 2 to 5, which begins with 0x80')
  for (let opcode = machine.readOpcode(); opcode !== STOP; opcode = machine.readOpcode()) {
    const handler =
      handlerByOpcode.get(opcode) ??
      machine.fail(`got the opcode 0x${opcode.toString(16)}; expected only those of plain data`)
    handler(machine)
  }
  return machine.pop()
}

const handlerByOpcode = new Map<number, (m: PickleMachine) => unknown>([
  [PROTO, (m) => m.readBytes(1)],
  [0x95 /* FRAME */, (m) => m.readBytes(8)],
  [0x28 /* MARK */, (m) => m.marks.push(m.stack.length)],
  [0x4e /* NONE */, (m) => m.push(null)],
  [0x88 /* NEWTRUE */, (m) => m.push(true)],
  [0x89 /* NEWFALSE */, (m) => m.push(false)],
  [0x4b /* BININT1 */, (m) => m.push(m.readUnsigned(1))],
  [0x4d /* BININT2 */, (m) => m.push(m.readUnsigned(2))],
  [0x4a /* BININT */, (m) => m.push(m.readSigned(4))],
  [0x8a /* LONG1 */, (m) => m.push(m.readSigned(m.readUnsigned(1)))],
  [0x55 /* SHORT_BINSTRING */, (m) => m.push(m.readLengthPrefixed(1))],
  [0x54 /* BINSTRING */, (m) => m.push(m.readLengthPrefixed(4))],
  [0x43 /* SHORT_BINBYTES */, (m) => m.push(m.readLengthPrefixed(1))],
  [0x42 /* BINBYTES */, (m) => m.push(m.readLengthPrefixed(4))],
  [0x96 /* BYTEARRAY8 */, (m) => m.push(m.readLengthPrefixed(8))],
  [0x8c /* SHORT_BINUNICODE */, (m) => m.push(utf8.decode(m.readLengthPrefixed(1)))],
  [0x58 /* BINUNICODE */, (m) => m.push(utf8.decode(m.readLengthPrefixed(4)))],
  [0x29 /* EMPTY_TUPLE */, (m) => m.push([])],
  [0x85 /* TUPLE1 */, (m) => m.push(m.popMany(1))],
  [0x86 /* TUPLE2 */, (m) => m.push(m.popMany(2))],
  [0x87 /* TUPLE3 */, (m) => m.push(m.popMany(3))],
  [0x74 /* TUPLE */, (m) => m.push(m.popToMark())],
  [0x5d /* EMPTY_LIST */, (m) => m.push([])],
  [0x61 /* APPEND */, (m) => m.append(m.popMany(1))],
  [0x65 /* APPENDS */, (m) => m.append(m.popToMark())],
  [0x7d /* EMPTY_DICT */, (m) => m.push(new Map())],
  [0x73 /* SETITEM */, (m) => m.setItems(m.popMany(2))],
  [0x75 /* SETITEMS */, (m) => m.setItems(m.popToMark())],
  [0x71 /* BINPUT */, (m) => m.putMemo(m.readUnsigned(1))],
  [0x72 /* LONG_BINPUT */, (m) => m.putMemo(m.readUnsigned(4))],
  [0x94 /* MEMOIZE */, (m) => m.putMemo()],
  [0x68 /* BINGET */, (m) => m.pushMemo(m.readUnsigned(1))],
  [0x6a /* LONG_BINGET */, (m) => m.pushMemo(m.readUnsigned(4))],
  [0x63 /* GLOBAL */, (m) => m.pushGlobal([m.readLine(), m.readLine()])],
  [0x93 /* STACK_GLOBAL */, (m) => m.pushGlobal(m.popMany(2))],
  [0x52 /* REDUCE */, (m) => m.pushCall(m.popMany(2))],
  [0x62 /* BUILD */, (m) => m.setState(m.pop())],
])

class PickleMachine {
  readonly stack: PickleValue[] = []
  readonly marks: number[] = []
  private readonly memo = new Map<number, PickleValue>()
  private offset = 0
  private opcodeOffset = 0

  constructor(
    private readonly file: NamedBytes,
    private readonly globals: readonly string[],
  ) {}

  fail(problem: string): never {
    throw new LabError(
      'dataset',
      `${this.file.name}: at byte ${this.opcodeOffset}: ${problem}. Get the official file again.`,
    )
  }

  readOpcode(): number {
    this.opcodeOffset = this.offset
    return this.readUnsigned(1)
  }

  readBytes(count: number): Uint8Array {
    const { bytes } = this.file
    if (!(count <= bytes.length - this.offset))
      this.fail(`the pickle is cut short at byte ${bytes.length}`)
    this.offset += count
    return bytes.subarray(this.offset - count, this.offset)
  }

  /** Reads a little-endian unsigned integer of `byteCount` bytes. */
  readUnsigned(byteCount: number): number {
    return this.readBytes(byteCount).reduceRight((sum, byte) => sum * 256 + byte, 0)
  }

  /** Reads a little-endian integer in two's complement. */
  readSigned(byteCount: number): number {
    return this.readBytes(byteCount).reduceRight(
      (sum, byte, i) => (i === byteCount - 1 && byte > 127 ? byte - 256 : sum * 256 + byte),
      0,
    )
  }

  /** Reads a length of `byteCount` bytes, and then that many bytes. */
  readLengthPrefixed(byteCount: number): Uint8Array {
    return this.readBytes(this.readUnsigned(byteCount))
  }

  readLine(): Uint8Array {
    const newlineOffset = this.file.bytes.indexOf(NEWLINE, this.offset)
    const lineEnd = newlineOffset < 0 ? this.file.bytes.length : newlineOffset
    const lineWithNewline = this.readBytes(lineEnd + 1 - this.offset)
    return lineWithNewline.subarray(0, -1)
  }

  push(value: PickleValue): void {
    this.stack.push(value)
  }

  pop(): PickleValue {
    return this.popMany(1)[0]
  }

  popMany(count: number): PickleValue[] {
    if (this.stack.length < count) this.fail('a value is missing')
    return this.stack.splice(this.stack.length - count)
  }

  popToMark(): PickleValue[] {
    return this.stack.splice(this.marks.pop() ?? this.fail('a mark is missing'))
  }

  putMemo(index = this.memo.size): void {
    const value = this.pop()
    this.memo.set(index, value)
    this.push(value)
  }

  pushMemo(index: number): void {
    if (!this.memo.has(index)) this.fail(`no value has the number ${index}`)
    this.push(this.memo.get(index) ?? null)
  }

  append(items: PickleValue[]): void {
    const list = this.stack.at(-1)
    if (!Array.isArray(list)) this.fail('expected a list')
    for (const item of items) list.push(item)
  }

  setItems(items: PickleValue[]): void {
    const dictionary = this.stack.at(-1)
    if (!(dictionary instanceof Map) || items.length % 2 !== 0)
      this.fail('expected a dictionary with keys and values')
    for (let i = 0; i < items.length; i += 2)
      dictionary.set(
        decodePickledText(items[i]) ?? this.fail('expected a string as the key'),
        items[i + 1],
      )
  }

  pushGlobal(moduleAndName: PickleValue[]): void {
    const name = moduleAndName.map(decodePickledText).join('.')
    if (!this.globals.includes(name))
      this.fail(`the pickle names ${quoteValue(name)}; allowed: ${this.globals.join(', ')}`)
    this.push(new PickledGlobal(name))
  }

  pushCall([callee, args]: PickleValue[]): void {
    if (!(callee instanceof PickledGlobal) || !Array.isArray(args))
      this.fail('expected a name and its arguments')
    this.push(new PickledCall(callee.name, args))
  }

  setState(state: PickleValue): void {
    const call = this.stack.at(-1)
    if (!(call instanceof PickledCall)) this.fail('expected an object')
    call.state = state
  }
}
