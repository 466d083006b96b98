/*
 * Splits the settings in which the rows of a sweep differ into two kinds, as papers do. Some make
 * a *method*, such as the algorithm. Others are the *conditions* under which methods are compared,
 * such as the label skew.
 */

import { ConfigError, filterValues, lengthSettings, quoteValue } from '../../../engine/index.ts'
import { listRuleTexts, nameMethod, type SweepMethod } from '../figures/methods.ts'
import type { Settings } from '../sweep/plan-types.ts'
import { listSettingNames } from '../sweep/table.ts'

const usualConditions: readonly string[] = [
  ...['dataset', 'trainImages', 'partition', 'alpha', 'classesPerWorker', 'model'],
  ...['workers', 'topology', 'clients', 'dropRate', 'attack', 'attackers'],
  ...lengthSettings,
]

/** A group of columns in a table, or a panel of a figure. */
export interface Condition {
  /** empty if the sweep varies no condition */
  name: string
  /** by their names without the condition */
  methods: Map<string, SweepMethod>
}

/**
 * Groups methods by their conditions. One to which a setting does not apply, such as the topology to
 * an all-reduce, belongs to all its values.
 * @param chosenSettings the settings that count as conditions
 */
export function groupByCondition(
  methods: readonly SweepMethod[],
  chosenSettings = listDefaultConditions(methods),
): Condition[] {
  const isCondition = (name: string) => chosenSettings.includes(name)
  const getCondition = ({ row }: SweepMethod) => filterValues(row.settings, isCondition) as Settings
  const isPartOf = (part: Settings, whole: Settings) =>
    Object.entries(part).every(([name, value]) => whole[name] === value)
  const rules = listRuleTexts(methods.map(({ row }) => row))
  const nameWithoutCondition = ({ name, row: { settings } }: SweepMethod) =>
    (Object.keys(settings).some(isCondition) &&
      nameMethod(filterValues(settings, (setting) => !isCondition(setting)) as Settings, rules)) ||
    name
  const conditions = [...new Map(methods.map(getCondition).map((one) => [nameMethod(one), one]))]
  return conditions
    .filter(([, one]) => !conditions.some(([, other]) => other !== one && isPartOf(one, other)))
    .map(([name, condition]) => ({
      name,
      methods: new Map(
        methods
          .filter((method) => isPartOf(getCondition(method), condition))
          .map((method) => [nameWithoutCondition(method), method]),
      ),
    }))
}

/** Returns the names of the methods in all conditions, each once. */
export const listMethodNames = (conditions: readonly Condition[]): string[] => [
  ...new Set(conditions.flatMap(({ methods }) => [...methods.keys()])),
]

/** If rows differ only in their conditions, these count as their methods. */
function listDefaultConditions(methods: readonly SweepMethod[]): readonly string[] {
  const names = listSettingNames(methods.map(({ row }) => row)).filter((name) => name !== 'control')
  if (names.some((name) => !usualConditions.includes(name))) return usualConditions
  return names.includes('topology') ? usualConditions.filter((name) => name !== 'topology') : []
}

/**
 * Reads a flag that names axes, with commas between them; undefined without the flag.
 * @throws ConfigError
 */
export function parseConditionFlag(
  flag: string,
  text: string | undefined,
  methods: readonly SweepMethod[],
): string[] | undefined {
  if (text === undefined) return undefined
  if (text === 'none') return []
  const axes = listSettingNames(methods.map(({ row }) => row))
  return text.split(',').map((name) => {
    const axis = axes.find((one) => one === name.trim() || one.endsWith(`.${name.trim()}`))
    if (axis) return axis
    const message = `got ${quoteValue(name)}; allowed: ${['none', ...axes].join(', ')}`
    throw new ConfigError([{ field: flag, message }])
  })
}
