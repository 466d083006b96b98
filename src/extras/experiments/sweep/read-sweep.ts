/* Reads the file of a sweep, and names the place of each mistake. */

import { isAlias, isMap, isScalar, isSeq, LineCounter, type Node, Scalar } from 'yaml'
import {
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  choosableSettingNames,
  describeAllowedNames,
  didYouMean,
  isChoosablePath,
  isConfigVersion,
  isOnnxFile,
  joinNames,
  modalities,
  TextError,
  toSettingPath,
  truncateText,
} from '../../../engine/index.ts'
import {
  checkDraft,
  explainAmbiguousNumber,
  fieldByPath,
  parseFieldNumber,
} from '../../../library/index.ts'
import { tableFlagNames } from '../../own-data/tables/table-flags.ts'
import { adviceOn, DECIMALS, settingOf, wholeNumbersIn, withoutQuotes } from './as-typed.ts'
import { parseYaml, type YamlDocument } from './bounded-yaml.ts'
import { controlIds } from './controls.ts'
import { isRuleNumber } from './rule-numbers.ts'
import type { Axis, SweepEntry, SweepFile } from './sweep-file.ts'

/** Reading stops after this many errors, because nobody reads more at once. */
const MAX_ISSUES = 10

const PARTS = ['name', 'defaults', 'base', 'axes', 'tune', 'controls', 'trialLength']
const fieldNames = [
  ...new Set(
    [...fieldByPath.keys()].map((path) => path.replace(/\.id$/, '')).concat(choosableSettingNames),
  ),
]
/** As people write it: `algorithm`, not `algorithm.id` */
const nameIn = (written: string) =>
  fieldByPath.has(`${written}.id`) ? written : toSettingPath(written)

/** The source, because the name of a column may look like a number. */
const typedIn = (node: unknown) =>
  isScalar(node) ? withoutQuotes(String(node.source ?? node.value)) : ''
const isField = (name: string) => isChoosablePath(toSettingPath(name)) || isRuleNumber(name)
const isKnown = (name: string) => isField(name) || PARTS.includes(name)
const userDataIn = (typed: string) =>
  Object.values(modalities).some(
    ({ user }) => typed === user.dataset || typed.startsWith(user.prefix),
  )
const isTableWord = (name: string) => tableFlagNames.some((word) => word === name)
const unknownField = (name: string) =>
  isTableWord(name)
    ? 'allowed only in base, beside dataset: table:FILE'
    : `unknown field${/^\d/.test(name) ? '; a list has brackets, as in [1, 2, 3]' : didYouMean(name, [...fieldNames, ...tableFlagNames])}`

/**
 * Reads a sweep from its text.
 * @param file names the text in errors
 * @throws ConfigError like `readSweepFile`
 */
export const readSweep = (file: string, text: string): SweepFile =>
  new SweepReader(file, text).read()

export const noSweep = (file: string, error: unknown) =>
  error instanceof TextError
    ? new ConfigError([{ field: file, message: `${error.message}; expected a sweep in YAML` }])
    : error

class SweepReader {
  private readonly issues: ConfigIssue[] = []
  private readonly lines = new LineCounter()
  private readonly said: string[] = []
  private readonly yaml: YamlDocument
  private readonly text: string

  constructor(
    private readonly file: string,
    text: string,
  ) {
    // Text copied from web pages may contain non-breaking spaces, which YAML treats as letters.
    this.text = text.replaceAll('\u00a0', ' ')
    try {
      this.yaml = parseYaml(this.text, this.lines)
    } catch (error) {
      throw noSweep(file, error)
    }
  }

  read(): SweepFile {
    const { errors } = this.yaml.document
    const tab = errors.length > 0 ? /^ *\t/m.exec(this.text) : null
    if (tab)
      this.complain(
        this.at(tab.index),
        'is no YAML: this line begins with a tab, and only spaces may stand there',
      )
    else if (errors.length === 0 || !this.refuseNearYaml())
      for (const { pos, message } of errors)
        this.complain(this.at(pos[0]), `is no YAML: ${truncateText(message)}`)
    const parts = new Map<string, Node | null>()
    if (this.issues.length === 0)
      for (const { name, place, value } of this.pairs(
        this.yaml.document.contents,
        this.file,
        'base, axes and tune',
      )) {
        if (PARTS.includes(name)) parts.set(name, value)
        else this.complain(place, `unknown part; ${describeAllowedNames(name, PARTS)}`)
      }
    const name = parts.get('name')
    const { onnx, others: settings } = this.onnxIn(this.pairsOf('base', parts))
    const { source, others } = this.sourceIn(settings)
    const sweep = {
      name: isScalar(name) ? String(name.value) : this.file.replace(/^.*[\\/]|\.ya?ml$/g, ''),
      ...(source && { source }),
      ...(onnx && { onnx }),
      base: others.flatMap(({ name, place, value }) => this.entry(name, place, value) ?? []),
      axes: this.axesOf('axes', parts),
      tune: this.axesOf('tune', parts),
      trialLength: this.trialLengthOf(parts),
      controls: this.controlsIn(parts.get('controls')),
      defaults: this.defaultsOf(parts),
      notes: this.said,
    }
    if (this.issues.length > 0) throw new ConfigError(this.issues)
    return sweep
  }

  /** Takes the file of a PyTorch model and its normalization out of the settings of `base`. */
  private onnxIn(pairs: ReturnType<SweepReader['pairs']>): {
    onnx?: SweepFile['onnx']
    others: typeof pairs
  } {
    const model = pairs.find(({ name, value }) => name === 'model' && isOnnxFile(typedIn(value)))
    if (!model) return { others: pairs }
    const normalization = pairs.find(({ name }) => name === 'normalization')
    return {
      onnx: {
        file: typedIn(model.value),
        normalization: normalization && typedIn(normalization.value),
        place: model.place,
      },
      others: pairs.filter((pair) => pair !== model && pair !== normalization),
    }
  }

  /** Takes what says which tables to read, and how, out of the settings of `base`. */
  private sourceIn(pairs: ReturnType<SweepReader['pairs']>): {
    source?: SweepFile['source']
    others: typeof pairs
  } {
    const dataset = pairs.find(
      ({ name, value }) =>
        name === 'dataset' && userDataIn(typedIn(value)) && typedIn(value).includes(':'),
    )
    if (!dataset) return { others: pairs }
    const [, prefix, place] = /^(.*?:)(.*)$/s.exec(typedIn(dataset.value)) ?? []
    const own = pairs.filter(({ name }) => isTableWord(name))
    const words = own.map(({ name, value }) => [
      name,
      isSeq(value) ? joinNames(value.items.map(typedIn)) : typedIn(value),
    ])
    const placesOfWords = Object.fromEntries(own.map(({ name, place }) => [name, place]))
    return {
      source: { prefix, place, words: Object.fromEntries(words), placesOfWords },
      others: pairs.filter((pair) => pair !== dataset && !own.includes(pair)),
    }
  }

  private defaultsOf(parts: ReadonlyMap<string, Node | null>): number | undefined {
    const node = parts.get('defaults')
    if (node === undefined) return undefined
    const version = isScalar(node) ? Number(node.value) : 0
    if (version >= 1 && isConfigVersion(version)) return version
    const place = node?.range ? `${this.at(node.range[0])} defaults` : 'defaults'
    this.complain(
      place,
      `got ${node ? this.source(node) : 'nothing'}; allowed: whole numbers, 1 to ${CONFIG_VERSION}`,
    )
    return undefined
  }

  private trialLengthOf(parts: ReadonlyMap<string, Node | null>): number | undefined {
    const node = parts.get('trialLength')
    if (node === undefined) return undefined
    const share = parseFieldNumber('learningRate', typedIn(node)) ?? 0
    if (share > 0 && share <= 1 && parts.has('tune')) return share
    const allowed = parts.has('tune')
      ? 'allowed: a share of a run’s steps, above 0 and at most 1'
      : 'allowed only beside tune'
    this.complain(
      `${this.at(node?.range?.[0] ?? 0)} trialLength`,
      `got ${(node && this.source(node)) || 'nothing'}; ${allowed}`,
    )
    return undefined
  }

  private controlsIn(listed?: Node | null): SweepFile['controls'] {
    return (isSeq(listed) ? (listed.items as Node[]) : listed ? [listed] : []).flatMap((node) => {
      const place = `${this.at(node.range?.[0] ?? 0)} controls`
      const id = controlIds.find((known) => isScalar(node) && node.value === known)
      if (!id)
        this.complain(
          place,
          `got ${this.source(node) || 'nothing'}; allowed: ${controlIds.join(', ')}`,
        )
      return id ? { id, place } : []
    })
  }

  private axesOf(part: string, parts: ReadonlyMap<string, Node | null>): Axis[] {
    return this.pairsOf(part, parts).map(({ name, place, value }) => {
      if (!isField(name)) {
        this.complain(place, unknownField(name))
        return { place, options: [] }
      }
      // Other programs write lists as `{ values: [1, 2] }`.
      const listed = isMap(value) && value.items.length === 1 ? value.get('values') : value
      const items = isSeq(listed) ? (listed.items as (Node | null)[]) : [value]
      if (items.length === 0) this.complain(place, 'got an empty list; expected the values to try')
      const options = items.flatMap((item, i): SweepEntry | SweepEntry[] => {
        const node = this.resolved(item)
        const own = node?.range ? `${this.at(node.range[0])} ${part}.${name}` : place
        this.refuseDecimalComma(name, own, items, i)
        const several = isScalar(node) ? wholeNumbersIn(name, String(node.source)) : null
        return (
          several?.map((number) => ({ place: own, draft: { [name]: String(number) } })) ??
          this.entry(name, own, node) ??
          []
        )
      })
      const known = new Set<string>()
      for (const { place, draft } of options) {
        const text = JSON.stringify(draft)
        if (known.has(text))
          this.complain(place, `got ${Object.values(draft).join(', ')} twice; list each value once`)
        known.add(text)
      }
      return { place, options }
    })
  }

  /** Reads a setting with one value; null if it is wrong, which is added to the issues. */
  private entry(name: string, place: string, value: Node | null): SweepEntry | null {
    const variant = fieldByPath.has(`${name}.id`)
    if (!isField(name)) {
      this.complain(place, unknownField(name))
      return null
    }
    if (variant && isMap(value)) {
      const prefix = `${place.slice(place.lastIndexOf(' ') + 1)}.`
      const inner = this.pairs(value, place, 'settings', prefix).flatMap(
        (pair) => this.entry(`${name}.${pair.name}`, pair.place, pair.value) ?? [],
      )
      return { place, inner, draft: Object.assign({}, ...inner.map(({ draft }) => draft)) }
    }
    if (value !== null && !isScalar(value)) {
      this.complain(
        place,
        `got ${this.source(value)}; expected one value, or in axes a list such as [1, 2, 3]`,
      )
      return null
    }
    if (name === 'dataset' && userDataIn(String(value?.value))) {
      this.complain(
        place,
        `got ${value?.value}; a sweep can have one source of your own, which base names: dataset: table:FILE, folder:PATH or texts:PATH`,
      )
      return null
    }
    const note = explainAmbiguousNumber(name, value?.source ?? '')
    if (note) this.said.push(`${place}: ${note}`)
    return {
      place,
      draft: { [variant ? `${name}.id` : name]: settingOf(name, value?.value ?? '') },
    }
  }

  /**
   * Refuses `[0,005]`: to YAML these are the two values 0 and 005, but the writer meant a decimal
   * comma.
   */
  private refuseDecimalComma(
    name: string,
    place: string,
    items: readonly (Node | null)[],
    i: number,
  ): void {
    const [before, item] = [items[i - 1], items[i]]
    const isNumber = isRuleNumber(name) || parseFieldNumber(name, '0.5') !== null
    if (!isNumber || !isScalar(item) || !this.areJoined(before, item)) return
    const [whole, decimals] = [before.source ?? '', item.source ?? '']
    // 0 is often a value of its own: only if the field does not allow it, or has it twice, the
    // comma must be a decimal one.
    const zeros = items.filter(
      (one, k) =>
        k > 0 && this.areJoined(items[k - 1], one) && (items[k - 1] as Scalar).source === '0',
    )
    const isDecimal = decimals.startsWith('0')
      ? decimals !== '0'
      : whole === '0' && (zeros.length > 1 || name in checkDraft({ [name]: '0' }).issues)
    if (isDecimal)
      this.complain(
        place,
        `got ${whole},${decimals}, which are two values here; write ${whole}.${decimals}`,
      )
  }

  /** Whether two numbers have nothing but a comma between them, as in `0,05`. */
  private areJoined(before: unknown, item: unknown): before is Scalar {
    if (!isScalar(before) || !isScalar(item) || !before.range || !item.range) return false
    return (
      this.text.slice(before.range[1], item.range[0]) === ',' &&
      /^\d[\d,]*$/.test(before.source ?? '') &&
      DECIMALS.test(item.source ?? '')
    )
  }

  /**
   * Explains lines that are nearly YAML, such as `steps = 3` and `steps:3`. Returns whether there
   * are any.
   */
  private refuseNearYaml(): boolean {
    const before = this.issues.length
    let start = 0
    for (const line of this.text.split('\n')) {
      const advice = adviceOn(line, isKnown)
      if (advice) this.complain(this.at(start + line.search(/\S/)), advice)
      start += line.length + 1
    }
    return this.issues.length > before
  }

  private pairsOf(part: string, parts: ReadonlyMap<string, Node | null>) {
    const node = parts.get(part)
    return node ? this.pairs(node, part, 'fields of a run', `${part}.`, nameIn) : []
  }

  private pairs(
    node: Node | null,
    where: string,
    expected: string,
    prefix = '',
    meaningOf = (name: string) => name,
  ): { name: string; place: string; value: Node | null }[] {
    if (!isMap(node)) {
      if (!isScalar(node) || !this.refuseNearYaml())
        this.complain(where, `got ${node ? this.source(node) : 'nothing'}; expected ${expected}`)
      return []
    }
    const names = new Set<string>()
    const pairs: { name: string; place: string; value: Node | null }[] = []
    for (const { key, value } of node.items) {
      const last = pairs.at(-1)
      if (value === null && last && this.areJoined(last.value, key)) {
        // To YAML, `{ learningRate: 0,05 }` has a second key, 05. No setting is called so.
        last.value = this.joined(last.value, key as Scalar)
        continue
      }
      const start = (key as Node | null)?.range?.[0] ?? 0
      const written = isScalar(key)
        ? withoutQuotes(String(key.source ?? key.value))
        : this.source(key as Node)
      const name = meaningOf(written)
      const place = `${this.at(start)} ${prefix}${truncateText(written)}`
      const advice = adviceOn(name, isKnown)
      if (advice) this.complain(this.at(start), advice)
      else if (names.has(name)) this.complain(place, 'stands here twice; expected each name once')
      names.add(name)
      if (!advice) pairs.push({ name, place, value: this.resolved(value as Node | null) })
    }
    return pairs
  }

  private joined(whole: Scalar, decimals: Scalar): Scalar {
    const source = `${whole.source},${decimals.source}`
    const range = [
      whole.range?.[0] ?? 0,
      decimals.range?.[1] ?? 0,
      decimals.range?.[2] ?? 0,
    ] as const
    return Object.assign(new Scalar(source), { source, range: [...range] as Scalar['range'] })
  }

  /** The text of a node, for a message. */
  private source({ range }: Node): string {
    return range ? truncateText(this.text.slice(range[0], range[1])) : 'nothing'
  }

  private resolved(node: Node | null): Node | null {
    return isAlias(node) ? (this.yaml.meant.get(node) ?? null) : node
  }

  private at(offset: number): string {
    const { line, col } = this.lines.linePos(offset)
    return `${this.file}:${line}:${col}`
  }

  private complain(field: string, message: string): void {
    this.issues.push({ field, message })
    if (this.issues.length === MAX_ISSUES) throw new ConfigError(this.issues)
  }
}
