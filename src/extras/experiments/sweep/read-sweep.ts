/*
 * Reads a sweep file (docs/guides/sweeps.md), with helpful errors for common typing mistakes. Its
 * section `base` has the settings of all runs, `rows` methods with any settings, `axes` the values
 * to compare, and `tune` the values among which the best are searched. A *place* is a position in the file, such as `sweep.yaml:3:12
 * axes.alpha`, and every error names one. A *draft* is a set of settings as text.
 */

import { isAlias, isMap, isScalar, isSeq, LineCounter, type Node, Scalar, YAMLSeq } from 'yaml'
import {
  CONFIG_VERSION,
  ConfigError,
  type ConfigIssue,
  choosableSettingNames,
  describeAllowedNames,
  didYouMean,
  explainOldName,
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
  implyOwnRule,
  parseFieldNumber,
} from '../../../library/index.ts'
import { tableFlagNames } from '../../own-data/tables/table-flags.ts'
import {
  adviseYamlSyntax,
  DECIMALS,
  expandIntegerList,
  normalizeTypedValue,
  stripQuotes,
} from './as-typed.ts'
import { parseYaml, type YamlDocument } from './bounded-yaml.ts'
import { controlIds } from './controls.ts'
import { isVersionSwitch, renameSection, renameSetting, renameValue } from './migrate.ts'
import { isRuleNumberPath } from './rule-numbers.ts'
import type { Axis, SweepEntry, SweepFile } from './sweep-file.ts'

/** Reading stops after this many errors, because nobody reads more at once. */
const MAX_ISSUES = 10
/** Merges of merges can multiply, so their number is limited. */
const MAX_MERGES = 1_000

const SECTION_NAMES = ['name', 'version', 'base', 'rows', 'axes', 'tune', 'controls', 'trialLength']
const fieldNames = [
  ...new Set(
    [...fieldByPath.keys()].map((path) => path.replace(/\.id$/, '')).concat(choosableSettingNames),
  ),
]

/** Returns a scalar as it was typed, because the name of a column may look like a number. */
const getTypedText = (node: unknown) =>
  isScalar(node) ? stripQuotes(String(node.source ?? node.value)) : ''
const isField = (name: string) => isChoosablePath(toSettingPath(name)) || isRuleNumberPath(name)
const isFieldOrSection = (name: string) => isField(name) || SECTION_NAMES.includes(name)
const refersToUserData = (typed: string) =>
  Object.values(modalities).some(
    ({ userData }) => typed === userData.dataset || typed.startsWith(userData.pathPrefix),
  )
const isTableFlag = (name: string) => tableFlagNames.some((word) => word === name)

function explainUnknownField(name: string): string {
  const adviceOnOldName = explainOldName(name, (standardName) => standardName)
  if (adviceOnOldName) return adviceOnOldName
  if (isTableFlag(name)) return 'allowed only in base, beside dataset: table:FILE'
  if (/^\d/.test(name)) return 'unknown field; a list has brackets, as in [1, 2, 3]'
  return `unknown field${didYouMean(name, [...fieldNames, ...tableFlagNames])}`
}

/**
 * Reads a sweep from its text.
 * @param file names the text in errors
 * @throws ConfigError like `readSweepFile`
 */
export const readSweep = (file: string, text: string): SweepFile =>
  new SweepReader(file, text).read()

export const toSweepError = (file: string, error: unknown) =>
  error instanceof TextError
    ? new ConfigError([{ field: file, message: `${error.message}; expected a sweep in YAML` }])
    : error

class SweepReader {
  private readonly issues: ConfigIssue[] = []
  private readonly lines = new LineCounter()
  private readonly notes: string[] = []
  private readonly yaml: YamlDocument
  private readonly text: string
  private version?: number
  private mergeCount = 0

  constructor(
    private readonly file: string,
    text: string,
  ) {
    // Text copied from web pages may contain non-breaking spaces, which YAML treats as letters.
    this.text = text.replaceAll('\u00a0', ' ')
    try {
      this.yaml = parseYaml(this.text, this.lines)
    } catch (error) {
      throw toSweepError(file, error)
    }
  }

  read(): SweepFile {
    const { errors } = this.yaml.document
    const leadingTab = errors.length > 0 ? /^ *\t/m.exec(this.text) : null
    if (leadingTab)
      this.addIssue(
        this.locate(leadingTab.index),
        'is no YAML: this line begins with a tab, and only spaces may stand there',
      )
    else if (errors.length === 0 || !this.refuseNearYaml())
      for (const { pos, message } of errors)
        this.addIssue(this.locate(pos[0]), `is no YAML: ${truncateText(message)}`)
    const sections = new Map<string, Node | null>()
    if (this.issues.length === 0)
      for (const { name, place, value } of this.readPairs(
        this.yaml.document.contents,
        this.file,
        'base, axes and tune',
        '',
        renameSection,
      )) {
        if (SECTION_NAMES.includes(name)) sections.set(name, value)
        else this.addIssue(place, `unknown part; ${describeAllowedNames(name, SECTION_NAMES)}`)
      }
    this.version = this.readVersion(sections)
    const name = sections.get('name')
    const { onnx, others: settings } = this.extractOnnx(this.readSectionPairs('base', sections))
    const { source, others: basePairs } = this.extractDataSource(settings)
    const sweep = {
      name: isScalar(name) ? String(name.value) : this.file.replace(/^.*[\\/]|\.ya?ml$/g, ''),
      ...(source && { source }),
      ...(onnx && { onnx }),
      base: basePairs.flatMap(({ name, place, value }) => this.readEntry(name, place, value) ?? []),
      axes: [...this.readRows(sections), ...this.readAxes('axes', sections)],
      tune: this.readAxes('tune', sections),
      trialLength: this.readTrialLength(sections),
      controls: this.readControls(sections.get('controls')),
      version: this.version,
      notes: this.notes,
    }
    this.refuseRepeatedSettings(sweep)
    if (this.issues.length > 0) throw new ConfigError(this.issues)
    return sweep
  }

  /** A tuned value would replace that of an axis or a row, and an axis that of a row. */
  private refuseRepeatedSettings({ axes, tune }: Pick<SweepFile, 'axes' | 'tune'>): void {
    const listPaths = ({ options }: Axis) =>
      new Set(options.flatMap(({ draft }) => Object.keys(draft)))
    const axisByPath = new Map<string, Axis>()
    for (const axis of [...axes, ...tune])
      for (const path of listPaths(axis)) {
        const earlierAxis = axisByPath.get(path)
        if (earlierAxis?.options[0].rowName !== undefined)
          this.addIssue(
            axis.place,
            `${path} is also in ${earlierAxis.place}; allowed: in one of them`,
          )
        else if (earlierAxis && tune.includes(axis))
          this.addIssue(
            axis.place,
            `${path} is also in ${earlierAxis.place}; allowed: either in axes, to compare its values, or in tune, to choose the best`,
          )
        if (axes.includes(axis)) axisByPath.set(path, axis)
      }
  }

  /** Reads the section `rows` as an axis, whose options each have any settings and maybe a name. */
  private readRows(sections: ReadonlyMap<string, Node | null>): Axis[] {
    const list = sections.get('rows')
    if (list === undefined) return []
    const place = `${this.locate(list?.range?.[0] ?? 0)} rows`
    if (!isSeq(list) || list.items.length === 0) {
      const example = '[{ name: GMC, algorithm: gmc }, { name: Mine, rule: my-rule.txt }]'
      this.addIssue(
        place,
        `got ${(list && this.quoteNode(list)) || 'nothing'}; expected a list such as ${example}`,
      )
      return []
    }
    const names = new Set<string>()
    const options = (list.items as (Node | null)[]).map((item): SweepEntry => {
      const rowPlace = `${this.locate(item?.range?.[0] ?? 0)} rows`
      const pairs = this.readPairs(
        this.resolveAlias(item),
        rowPlace,
        'the settings of a row',
        'rows.',
        (name) => this.toField(name),
      )
      const rowName = getTypedText(pairs.find(({ name }) => name === 'name')?.value)
        .replace(/\s+/g, ' ')
        .trim()
      if (names.has(rowName))
        this.addIssue(
          rowPlace,
          `got the name ${truncateText(rowName)} twice; give each row its own`,
        )
      if (rowName) names.add(rowName)
      const inner = pairs
        .filter(({ name }) => name !== 'name')
        .flatMap(({ name, place, value }) => this.readEntry(name, place, value) ?? [])
      const draft = implyOwnRule(Object.assign({}, ...inner.map((entry) => entry.draft)))
      return { place: rowPlace, rowName, inner, draft }
    })
    return [{ place, options }]
  }

  /** Takes the file of a PyTorch model and its normalization out of the settings of `base`. */
  private extractOnnx(pairs: ReturnType<SweepReader['readPairs']>): {
    onnx?: SweepFile['onnx']
    others: typeof pairs
  } {
    const model = pairs.find(
      ({ name, value }) => name === 'model' && isOnnxFile(getTypedText(value)),
    )
    if (!model) return { others: pairs }
    const normalization = pairs.find(({ name }) => name === 'normalization')
    return {
      onnx: {
        file: getTypedText(model.value),
        normalization: normalization && getTypedText(normalization.value),
        place: model.place,
      },
      others: pairs.filter((pair) => pair !== model && pair !== normalization),
    }
  }

  /**
   * Takes the location of the user's data, and the flags for reading tables, out of the settings of
   * `base`.
   */
  private extractDataSource(pairs: ReturnType<SweepReader['readPairs']>): {
    source?: SweepFile['source']
    others: typeof pairs
  } {
    const dataset = pairs.find(
      ({ name, value }) =>
        name === 'dataset' &&
        refersToUserData(getTypedText(value)) &&
        getTypedText(value).includes(':'),
    )
    if (!dataset) return { others: pairs }
    // Unlike elsewhere in this file, `place` is here the path of the user's data.
    const [, prefix, place] = /^(.*?:)(.*)$/s.exec(getTypedText(dataset.value)) ?? []
    const flagPairs = pairs.filter(({ name }) => isTableFlag(name))
    const flagValues = flagPairs.map(({ name, value }) => [
      name,
      isSeq(value) ? joinNames(value.items.map(getTypedText)) : getTypedText(value),
    ])
    const flagPlaces = Object.fromEntries(flagPairs.map(({ name, place }) => [name, place]))
    return {
      source: {
        prefix,
        place,
        tableFlags: Object.fromEntries(flagValues),
        tableFlagPlaces: flagPlaces,
      },
      others: pairs.filter((pair) => pair !== dataset && !flagPairs.includes(pair)),
    }
  }

  private readVersion(sections: ReadonlyMap<string, Node | null>): number | undefined {
    const node = sections.get('version')
    if (node === undefined) return undefined
    const version = isScalar(node) ? Number(node.value) : 0
    if (version >= 1 && isConfigVersion(version)) return version
    const place = node?.range ? `${this.locate(node.range[0])} version` : 'version'
    this.addIssue(
      place,
      `got ${node ? this.quoteNode(node) : 'nothing'}; allowed: whole numbers, 1 to ${CONFIG_VERSION}`,
    )
    return undefined
  }

  /** Reads the section `trialLength`: the length of a tuning run, as a fraction of a full run. */
  private readTrialLength(sections: ReadonlyMap<string, Node | null>): number | undefined {
    const node = sections.get('trialLength')
    if (node === undefined) return undefined
    // `trialLength` is no setting of a run, so it borrows the parser of another decimal number.
    const share = parseFieldNumber('learningRate', getTypedText(node)) ?? 0
    if (share > 0 && share <= 1 && sections.has('tune')) return share
    const allowed = sections.has('tune')
      ? 'allowed: a share of a run’s steps, above 0 and at most 1'
      : 'allowed only beside tune'
    this.addIssue(
      `${this.locate(node?.range?.[0] ?? 0)} trialLength`,
      `got ${(node && this.quoteNode(node)) || 'nothing'}; ${allowed}`,
    )
    return undefined
  }

  /** Reads the section `controls`, which lists the ids of control runs. */
  private readControls(listNode?: Node | null): SweepFile['controls'] {
    if (!listNode) return []
    const nodes = isSeq(listNode) ? (listNode.items as Node[]) : [listNode]
    return nodes.flatMap((node) => {
      const place = `${this.locate(node.range?.[0] ?? 0)} controls`
      const id = controlIds.find((controlId) => isScalar(node) && node.value === controlId)
      if (!id)
        this.addIssue(
          place,
          `got ${this.quoteNode(node) || 'nothing'}; allowed: ${controlIds.join(', ')}`,
        )
      return id ? { id, place } : []
    })
  }

  private readAxes(section: string, sections: ReadonlyMap<string, Node | null>): Axis[] {
    return this.readSectionPairs(section, sections).map(({ name, place, value }) => {
      if (!isField(name)) {
        this.addIssue(place, explainUnknownField(name))
        return { place, options: [] }
      }
      // Other programs write lists as `{ values: [1, 2] }`.
      const listNode = isMap(value) && value.items.length === 1 ? value.get('values') : value
      const items = isSeq(listNode) ? (listNode.items as (Node | null)[]) : [value]
      if (items.length === 0) this.addIssue(place, 'got an empty list; expected the values to try')
      const options = items.flatMap((item, i): SweepEntry | SweepEntry[] => {
        const node = this.resolveAlias(item)
        const itemPlace = node?.range ? `${this.locate(node.range[0])} ${section}.${name}` : place
        this.refuseDecimalComma(name, itemPlace, items, i)
        const integers = isScalar(node) ? expandIntegerList(name, String(node.source)) : null
        return (
          integers?.map((number) => ({ place: itemPlace, draft: { [name]: String(number) } })) ??
          this.readEntry(name, itemPlace, node) ??
          []
        )
      })
      const seenDrafts = new Set<string>()
      for (const { place, draft } of options) {
        const text = JSON.stringify(draft)
        if (seenDrafts.has(text))
          this.addIssue(place, `got ${Object.values(draft).join(', ')} twice; list each value once`)
        seenDrafts.add(text)
      }
      return { place, options }
    })
  }

  /** Reads a setting with one value; null if it is wrong, which is added to the issues. */
  private readEntry(name: string, place: string, value: Node | null): SweepEntry | null {
    // A setting with variants, such as `algorithm`, is written as an id, or as a mapping with an id
    // and that variant's fields.
    const hasVariants = fieldByPath.has(`${name}.id`)
    if (!isField(name) && !isVersionSwitch(name, this.version)) {
      this.addIssue(place, explainUnknownField(name))
      return null
    }
    if (hasVariants && isMap(value)) {
      // A place ends with the setting's path, after its last space.
      const prefix = `${place.slice(place.lastIndexOf(' ') + 1)}.`
      const inner = this.readPairs(value, place, 'settings', prefix).flatMap(
        (pair) =>
          this.readEntry(this.toField(`${name}.${pair.name}`), pair.place, pair.value) ?? [],
      )
      return { place, inner, draft: Object.assign({}, ...inner.map(({ draft }) => draft)) }
    }
    if (value !== null && !isScalar(value)) {
      this.addIssue(
        place,
        `got ${this.quoteNode(value)}; expected one value, or in axes a list such as [1, 2, 3]`,
      )
      return null
    }
    if (name === 'dataset' && refersToUserData(String(value?.value))) {
      this.addIssue(
        place,
        `got ${value?.value}; a sweep can have one source of your own, which base names: dataset: table:FILE, folder:PATH or texts:PATH`,
      )
      return null
    }
    const note = explainAmbiguousNumber(name, value?.source ?? '')
    if (note) this.notes.push(`${place}: ${note}`)
    const path = hasVariants ? `${name}.id` : name
    const typedValue = normalizeTypedValue(name, value?.value ?? '')
    return { place, draft: { [path]: renameValue(path, typedValue, this.version) } }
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
    const [previousItem, item] = [items[i - 1], items[i]]
    const isNumber = isRuleNumberPath(name) || parseFieldNumber(name, '0.5') !== null
    if (!isNumber || !isScalar(item) || !this.areJoined(previousItem, item)) return
    const [whole, decimals] = [previousItem.source ?? '', item.source ?? '']
    // 0 is often a value of its own. The comma must be a decimal one only if the field does not
    // allow 0, or the list has it twice.
    const itemsAfterZeroAndComma = items.filter(
      (candidate, k) =>
        k > 0 && this.areJoined(items[k - 1], candidate) && (items[k - 1] as Scalar).source === '0',
    )
    const isDecimal = decimals.startsWith('0')
      ? decimals !== '0'
      : whole === '0' &&
        (itemsAfterZeroAndComma.length > 1 || name in checkDraft({ [name]: '0' }).issues)
    if (isDecimal)
      this.addIssue(
        place,
        `got ${whole},${decimals}, which are two values here; write ${whole}.${decimals}`,
      )
  }

  /** Whether two numbers have nothing but a comma between them, as in `0,05`. */
  private areJoined(previousItem: unknown, item: unknown): previousItem is Scalar {
    if (!isScalar(previousItem) || !isScalar(item) || !previousItem.range || !item.range)
      return false
    return (
      this.text.slice(previousItem.range[1], item.range[0]) === ',' &&
      /^\d[\d,]*$/.test(previousItem.source ?? '') &&
      DECIMALS.test(item.source ?? '')
    )
  }

  /**
   * Explains lines that are nearly YAML, such as `steps = 3` and `steps:3`. Returns whether there
   * are any.
   */
  private refuseNearYaml(): boolean {
    const issueCountBefore = this.issues.length
    let start = 0
    for (const line of this.text.split('\n')) {
      const advice = adviseYamlSyntax(line, isFieldOrSection)
      if (advice) this.addIssue(this.locate(start + line.search(/\S/)), advice)
      start += line.length + 1
    }
    return this.issues.length > issueCountBefore
  }

  private readSectionPairs(section: string, sections: ReadonlyMap<string, Node | null>) {
    const node = sections.get(section)
    if (!node) return []
    return this.readPairs(node, section, 'fields of a run', `${section}.`, (name) =>
      this.toField(name),
    )
  }

  /** Returns the name of a setting as people write it: `algorithm`, not `algorithm.id`. */
  private toField(writtenName: string): string {
    const name = renameSetting(writtenName, this.version)
    return fieldByPath.has(`${name}.id`) ? name : toSettingPath(name)
  }

  /**
   * Reads the keys and values of a YAML mapping. If the node is no mapping, the issue is reported
   * at `where`, and says what was `expected`. `prefix` precedes each key in its place.
   */
  private readPairs(
    node: Node | null,
    where: string,
    expected: string,
    prefix = '',
    toName = (name: string) => name,
  ): { name: string; place: string; value: Node | null }[] {
    if (!isMap(node)) {
      if (!isScalar(node) || !this.refuseNearYaml())
        this.addIssue(where, `got ${node ? this.quoteNode(node) : 'nothing'}; expected ${expected}`)
      return []
    }
    const pairs: { name: string; place: string; value: Node | null }[] = []
    const pairByName = new Map<string, (typeof pairs)[number]>()
    const mergedMaps: (Node | null)[] = []
    for (const { key, value } of node.items) {
      if (isScalar(key) && key.source === '<<') {
        const merged = this.resolveAlias(value as Node | null)
        const maps = isSeq(merged) ? (merged.items as Node[]) : [merged]
        mergedMaps.push(...maps.map((map) => this.resolveAlias(map)))
        continue
      }
      const previousPair = pairs.at(-1)
      if (value === null && previousPair && this.areJoined(previousPair.value, key)) {
        // To YAML, `{ learningRate: 0,05 }` has a second key, 05. No setting is called so.
        previousPair.value = this.joinDecimal(previousPair.value, key as Scalar)
        continue
      }
      const start = (key as Node | null)?.range?.[0] ?? 0
      const writtenName = isScalar(key)
        ? stripQuotes(String(key.source ?? key.value))
        : this.quoteNode(key as Node)
      const name = toName(writtenName)
      const place = `${this.locate(start)} ${prefix}${truncateText(writtenName)}`
      const advice = adviseYamlSyntax(name, isFieldOrSection)
      const pair = { name, place, value: this.resolveAlias(value as Node | null) }
      const earlierPair = pairByName.get(name)
      if (advice) this.addIssue(this.locate(start), advice)
      else if (!earlierPair) {
        pairByName.set(name, pair)
        pairs.push(pair)
      } else if (isSeq(earlierPair.value) && isSeq(pair.value))
        earlierPair.value = joinLists(earlierPair.value, pair.value)
      else this.addIssue(place, 'stands here twice; expected each name once')
    }
    // YAML's merge key: a mapping's own keys come first, and then those of each merged one.
    for (const map of mergedMaps) {
      if (++this.mergeCount > MAX_MERGES)
        throw new ConfigError([
          {
            field: where,
            message: `<< merges a mapping into itself, or more than ${MAX_MERGES} times`,
          },
        ])
      for (const pair of this.readPairs(map, where, 'a mapping after <<', prefix, toName))
        if (!pairs.some(({ name }) => name === pair.name)) pairs.push(pair)
    }
    return pairs
  }

  /** Joins two numbers that YAML has split at a decimal comma into one scalar, such as `0,05`. */
  private joinDecimal(whole: Scalar, decimals: Scalar): Scalar {
    const source = `${whole.source},${decimals.source}`
    const range = [
      whole.range?.[0] ?? 0,
      decimals.range?.[1] ?? 0,
      decimals.range?.[2] ?? 0,
    ] as const
    return Object.assign(new Scalar(source), { source, range: [...range] as Scalar['range'] })
  }

  /** The text of a node, for a message. */
  private quoteNode({ range }: Node): string {
    return range ? truncateText(this.text.slice(range[0], range[1])) : 'nothing'
  }

  private resolveAlias(node: Node | null): Node | null {
    return isAlias(node) ? (this.yaml.aliasTargets.get(node) ?? null) : node
  }

  private locate(offset: number): string {
    const { line, col } = this.lines.linePos(offset)
    return `${this.file}:${line}:${col}`
  }

  private addIssue(field: string, message: string): void {
    this.issues.push({ field, message })
    if (this.issues.length === MAX_ISSUES) throw new ConfigError(this.issues)
  }
}

/** Returns a new list, because an alias may refer to the first one too. */
const joinLists = (first: YAMLSeq, second: YAMLSeq): YAMLSeq =>
  Object.assign(new YAMLSeq(), { range: first.range, items: [...first.items, ...second.items] })
