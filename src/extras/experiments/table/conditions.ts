/*
 * Splits the settings in which the rows of a sweep differ into two kinds, as papers do. Some make
 * a *method*, such as the algorithm. Others are the *conditions* under which methods are compared,
 * such as the label skew.
 */

import { filterValues, lengthSettings } from '../../../engine/index.ts'
import { listRuleTexts, nameMethod, type SweepMethod } from '../figures/methods.ts'
import type { Settings } from '../sweep/plan-types.ts'
import { listSettingNames } from '../sweep/table.ts'

const conditionSettings: readonly string[] = [
  ...['dataset', 'trainImages', 'partition', 'alpha', 'classesPerWorker', 'model'],
  ...['workers', 'clients', 'dropRate', 'attack', 'attackers'],
  ...lengthSettings,
]

/** If rows differ only in their conditions, these count as their methods. */
function createConditionTest(methods: readonly SweepMethod[]): (name: string) => boolean {
  const names = listSettingNames(methods.map(({ row }) => row))
  const hasMethods = names.some((name) => name !== 'control' && !conditionSettings.includes(name))
  return (name) => hasMethods && conditionSettings.includes(name)
}

/** Returns a function that names a row's conditions; the name is empty if the sweep varies none. */
export function nameCondition(methods: readonly SweepMethod[]): (method: SweepMethod) => string {
  const isCondition = createConditionTest(methods)
  return ({ row }) => nameMethod(filterValues(row.settings, isCondition) as Settings)
}

/** Returns a function that names a row without its conditions. */
export function nameWithoutCondition(
  methods: readonly SweepMethod[],
): (method: SweepMethod) => string {
  const isCondition = createConditionTest(methods)
  const rules = listRuleTexts(methods.map(({ row }) => row))
  return ({ name, row: { settings } }) =>
    Object.keys(settings).some(isCondition)
      ? nameMethod(filterValues(settings, (setting) => !isCondition(setting)) as Settings, rules) ||
        name
      : name
}
