/*
 * The form for the next run, generated from the schema of its settings. It shows the basic
 * settings, or those of the current lesson, and all others under “Advanced” or through a search.
 * The "draft" holds the values that the user has set.
 */

import { Button, TextInput } from '@mantine/core'
import { ChevronDownIcon, ChevronUpIcon, SearchIcon } from 'lucide-react'
import { useEffect, useMemo } from 'react'
import {
  isSameConfig,
  resetMeasuredBatchSizes,
  settingDefinitions,
  settingGroupNames,
} from '../../../engine/index.ts'
import {
  type FieldSpec,
  fieldByPath,
  formatFieldAdvice,
  formatFieldIssue,
  getFieldValue,
  isFieldShown,
  listShownFields,
  recipeField,
} from '../../../library/index.ts'
import { isActive } from '../../base/state.ts'
import { getFieldLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { AddressProblems } from '../../base/widgets/AddressProblems.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { LazySelect } from '../../base/widgets/LazySelect.tsx'
import { getTypedKey } from '../../base/widgets/typed-key.ts'
import type { ControlName } from '../../lab/lessons/schema.ts'
import { lessonTexts } from '../../lab/lessons/texts.ts'
import {
  dismissUrlProblems,
  setCores,
  setSearch,
  setSimulated,
  showAllControls,
} from '../../lab/page-actions.ts'
import { checkRunDraft, countTabWorkers, getNextRunDraft } from '../../lab/run/check-run.ts'
import { findFields, isBasicField } from '../../lab/run/find-fields.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { Datasets } from './Datasets.tsx'
import { FieldInput } from './FieldInput.tsx'
import { SettingsNotes } from './Origins.tsx'
import { RunLength } from './RunLength.tsx'
import './form.css'

export function RunForm() {
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const tabWorkerCount = useLab(countTabWorkers)
  const nextRunDraft = useLab(getNextRunDraft)
  const lessonControls = useLab(({ lesson }) => lesson?.lesson.controls)
  const { issues } = useMemo(() => checkRunDraft(draft, tabWorkerCount), [draft, tabWorkerCount])
  // Errors of settings that have no visible field are listed at the top of the form.
  const issuesWithoutField = Object.entries(issues).filter(
    ([path]) => !fieldByPath.has(path) || !isFieldShown(path, draft, simulated),
  )
  const fields = listShownFields(draft, simulated)
  const isBasic = ({ path }: FieldSpec) =>
    lessonControls?.includes(getSettingName(path)) ?? isBasicField(path)
  const showsWhereToRun = lessonControls?.includes('where') ?? true
  const advancedFields = fields.filter((field) => !isBasic(field))
  const renderField = (field: FieldSpec) => (
    <FieldInput
      key={field.path}
      field={field}
      value={getFieldValue(nextRunDraft, field)}
      issue={issues[field.path]}
    />
  )
  const hasAdvancedIssue = advancedFields.some(({ path }) => issues[path])
  const isAdvancedOpen = useLab((state) => state.showsAllControls) || hasAdvancedIssue
  // The advanced settings stay open, so that a field does not vanish while the user corrects it.
  useEffect(() => {
    if (hasAdvancedIssue) showAllControls(true)
  }, [hasAdvancedIssue])
  const changedAdvancedCount = advancedFields.filter(({ path }) => path in draft).length
  const search = useLab((state) => state.search)
  const searchResult = search?.trim() ? searchFields(search, fields) : null
  const { allControls, fewControls } = lessonTexts.lessons
  const lessonToggleLabel = isAdvancedOpen ? fewControls : allControls
  return (
    <form
      className="run-form"
      aria-label={pageTexts.regions.form}
      onSubmit={(event) => event.preventDefault()}
    >
      <UrlProblems />
      <NextRunNote />
      {issuesWithoutField.map(([path, message]) => (
        <p key={path} className="problem" role="alert">
          {getFieldLabel(path)}: {formatFieldAdvice(path, message)}
        </p>
      ))}
      {(!lessonControls || isAdvancedOpen || search !== null) && (
        <TextInput
          type="search"
          mb={8}
          leftSection={<SearchIcon size={14} />}
          aria-label={runTexts.search}
          placeholder={runTexts.searchHint}
          aria-keyshortcuts="/ Control+K"
          value={search ?? ''}
          onKeyDown={(event) => getTypedKey(event) === 'Escape' && setSearch(null)}
          onBlur={() => {
            if (!search) setSearch(null)
          }}
          onChange={({ currentTarget }) => setSearch(currentTarget.value)}
        />
      )}
      {searchResult ? (
        <div key="found" className="fields">
          {searchResult.activeFields.map(renderField)}
          <p className="wide small dim" role="status">
            {runTexts.found(searchResult.activeFields.length, searchResult.inactiveLabels)}
          </p>
        </div>
      ) : (
        <div className="fields">
          {showsWhereToRun && <WhereToRun />}
          {!lessonControls && renderField(recipeField)}
          {fields.filter(isBasic).map(renderField)}
          <RunLength />
        </div>
      )}
      <SettingsNotes />
      <Datasets />
      {!searchResult && (
        <Button
          variant="default"
          my={10}
          rightSection={isAdvancedOpen ? <ChevronUpIcon /> : <ChevronDownIcon />}
          aria-expanded={isAdvancedOpen}
          onClick={() => showAllControls(!isAdvancedOpen)}
        >
          {lessonControls ? lessonToggleLabel : runTexts.advanced(changedAdvancedCount)}
        </Button>
      )}
      {isAdvancedOpen &&
        !searchResult &&
        settingGroupNames.map((group) => (
          <fieldset key={group}>
            <legend className="caption">{group}</legend>
            <div className="fields">
              {group === 'Workers' && !showsWhereToRun && <WhereToRun />}
              {group === 'Workers' && <CoreCountSelect />}
              {group === 'Training' && lessonControls && renderField(recipeField)}
              {advancedFields.filter(({ path }) => getFieldGroup(path) === group).map(renderField)}
            </div>
          </fieldset>
        ))}
    </form>
  )
}

/**
 * Searches all settings. Matches among `shownFields` can be edited. The others have no effect on
 * this run, and are only named.
 */
function searchFields(query: string, shownFields: readonly FieldSpec[]) {
  const hiddenFields = [...fieldByPath.values()].filter(
    ({ path }) => path !== 'recipe' && !shownFields.some((field) => field.path === path),
  )
  const matches = findFields([...shownFields, ...hiddenFields], query)
  const inactiveFields = matches.filter((field) => !shownFields.includes(field))
  return {
    activeFields: matches.filter((field) => shownFields.includes(field)),
    inactiveLabels: [...new Set(inactiveFields.map(({ path }) => getFieldLabel(path)))],
  }
}

/**
 * Returns a field's group. An algorithm's momentum settings (`beta`, `s`, `nesterov`) go under
 * “Training”, because users expect them beside the learning rate.
 */
const getFieldGroup = (path: string) =>
  /^algorithm\.(beta|s|nesterov)$/.test(path)
    ? 'Training'
    : settingDefinitions[getSettingName(path)].group

const getSettingName = (path: string) => path.split('.')[0] as ControlName

function UrlProblems() {
  const problems = useLab((state) => state.urlProblems)
  const formattedProblems = problems.map(({ field, message }) => ({
    field,
    message: formatFieldIssue(field, message),
  }))
  return <AddressProblems problems={formattedProblems} onDismiss={dismissUrlProblems} />
}

/** During a run, tells the user that changed settings apply only to the next run. */
function NextRunNote() {
  const run = useLab((state) => state.run)
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const differsFromActiveRun = useMemo(() => {
    if (!isActive(run)) return false
    const { config } = checkRunDraft(draft, simulated ? null : run.config.workers)
    return (
      !config ||
      !isSameConfig(resetMeasuredBatchSizes(config), resetMeasuredBatchSizes(run.config)) ||
      simulated !== (run.simulation !== null)
    )
  }, [run, draft, simulated])
  return (
    <p className="note" role="status">
      {differsFromActiveRun && runTexts.nextStart}
    </p>
  )
}

/** Chooses the workers of the next run: the room's tabs, or simulated ones in this tab. */
function WhereToRun() {
  const simulated = useLab((state) => state.simulated)
  const { label, help } = runTexts.where
  return (
    <div className="field wide row">
      <WhereChoice simulated={simulated} onChange={setSimulated} />
      <HelpMark label={label} help={help} />
    </div>
  )
}

export function WhereChoice({
  simulated,
  onChange,
}: {
  simulated: boolean
  onChange(simulated: boolean): void
}) {
  const { label, tabs } = runTexts.where
  return (
    <Choice
      label={label}
      options={{ tabs, simulated: runTexts.where.simulated }}
      value={simulated ? 'simulated' : 'tabs'}
      onChange={(value) => onChange(value === 'simulated')}
    />
  )
}

function CoreCountSelect() {
  const cores = useLab((state) => state.cores)
  const maxCores = navigator.hardwareConcurrency || 1
  if (maxCores === 1) return null
  return (
    <div className="field wide">
      <HelpMark label={runTexts.where.cores} help={runTexts.where.coresHelp} />
      <LazySelect
        label={runTexts.where.cores}
        data={Array.from({ length: maxCores }, (_, i) => ({
          value: String(i + 1),
          label: i + 1 === maxCores ? runTexts.where.allCores(maxCores) : String(i + 1),
        }))}
        value={String(cores)}
        onChange={(value) => value && setCores(Number(value))}
      />
    </div>
  )
}
