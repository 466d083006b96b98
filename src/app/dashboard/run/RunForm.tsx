import { Button, TextInput } from '@mantine/core'
import { ChevronDownIcon, ChevronUpIcon, SearchIcon } from 'lucide-react'
import { useEffect, useMemo } from 'react'
import { beforeMeasuring, groupNames, isSameConfig, settings } from '../../../engine/index.ts'
import {
  askedFields,
  type FieldSpec,
  fieldAdvice,
  fieldAt,
  fieldValue,
  isAsked,
  issueText,
  recipeField,
} from '../../../library/index.ts'
import { isActive } from '../../base/state.ts'
import { fieldLabel } from '../../base/texts/labels.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { AddressProblems } from '../../base/widgets/AddressProblems.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { LazySelect } from '../../base/widgets/LazySelect.tsx'
import { typedKey } from '../../base/widgets/typed-key.ts'
import type { ControlName } from '../../lab/lessons/schema.ts'
import { lessonTexts } from '../../lab/lessons/texts.ts'
import {
  dismissUrlProblems,
  setCores,
  setSearch,
  setSimulated,
  showAllControls,
} from '../../lab/page-actions.ts'
import { checkRun, countTabWorkers, nextDraft } from '../../lab/run/check-run.ts'
import { findFields, isBasicField } from '../../lab/run/find-fields.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { Datasets } from './Datasets.tsx'
import { FieldInput } from './FieldInput.tsx'
import { SettingsNotes } from './Origins.tsx'
import { RunLength } from './RunLength.tsx'
import './form.css'

/**
 * The form for the next run, generated from the run schema: a few settings, or those of the lesson,
 * and all others on demand.
 */
export function RunForm() {
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const tabs = useLab(countTabWorkers)
  const next = useLab(nextDraft)
  const controls = useLab(({ lesson }) => lesson?.lesson.controls)
  const { issues } = useMemo(() => checkRun(draft, tabs), [draft, tabs])
  const unplaced = Object.entries(issues).filter(
    ([path]) => !fieldAt.has(path) || !isAsked(path, draft, simulated),
  )
  const fields = askedFields(draft, simulated)
  const isFirst = ({ path }: FieldSpec) =>
    controls?.includes(settingNameOf(path)) ?? isBasicField(path)
  const asksWhere = controls?.includes('where') ?? true
  const others = fields.filter((field) => !isFirst(field))
  const entry = (field: FieldSpec) => (
    <FieldInput
      key={field.path}
      field={field}
      value={fieldValue(next, field)}
      issue={issues[field.path]}
    />
  )
  const isWrong = others.some(({ path }) => issues[path])
  const isOpen = useLab((state) => state.allControls) || isWrong
  // They stay open, so that a field does not vanish while somebody corrects it.
  useEffect(() => void (isWrong && showAllControls(true)), [isWrong])
  const changed = others.filter(({ path }) => path in draft).length
  const search = useLab((state) => state.search)
  const found = !search?.trim()
    ? null
    : findFields(
        [
          ...fields,
          ...[...fieldAt.values()].filter(
            ({ path }) => path !== 'recipe' && !fields.some((field) => field.path === path),
          ),
        ],
        search,
      )
  const unused = [
    ...new Set(
      found?.filter((field) => !fields.includes(field)).map(({ path }) => fieldLabel(path)),
    ),
  ]
  const { allControls, fewControls } = lessonTexts.lessons
  return (
    <form
      className="run-form"
      aria-label={pageTexts.regions.form}
      onSubmit={(event) => event.preventDefault()}
    >
      <UrlProblems />
      <ForLater />
      {unplaced.map(([path, message]) => (
        <p key={path} className="problem" role="alert">
          {fieldLabel(path)}: {fieldAdvice(path, message)}
        </p>
      ))}
      {(!controls || isOpen || search !== null) && (
        <TextInput
          type="search"
          mb={8}
          leftSection={<SearchIcon size={14} />}
          aria-label={runTexts.search}
          placeholder={runTexts.searchHint}
          aria-keyshortcuts="/ Control+K"
          value={search ?? ''}
          onKeyDown={(event) => typedKey(event) === 'Escape' && setSearch(null)}
          onBlur={() => search || setSearch(null)}
          onChange={({ currentTarget }) => setSearch(currentTarget.value)}
        />
      )}
      {found ? (
        <div key="found" className="fields">
          {found.filter((field) => fields.includes(field)).map(entry)}
          <p className="wide small dim" role="status">
            {runTexts.found(found.filter((field) => fields.includes(field)).length, unused)}
          </p>
        </div>
      ) : (
        <div className="fields">
          {asksWhere && <WhereToRun />}
          {!controls && entry(recipeField)}
          {fields.filter(isFirst).map(entry)}
          <RunLength />
        </div>
      )}
      <SettingsNotes />
      <Datasets />
      {!found && (
        <Button
          variant="default"
          my={10}
          rightSection={isOpen ? <ChevronUpIcon /> : <ChevronDownIcon />}
          aria-expanded={isOpen}
          onClick={() => showAllControls(!isOpen)}
        >
          {controls ? (isOpen ? fewControls : allControls) : runTexts.advanced(changed)}
        </Button>
      )}
      {isOpen &&
        !found &&
        groupNames.map((group) => (
          <fieldset key={group}>
            <legend className="caption">{group}</legend>
            <div className="fields">
              {group === 'Workers' && !asksWhere && <WhereToRun />}
              {group === 'Workers' && <Cores />}
              {group === 'Training' && controls && entry(recipeField)}
              {others.filter(({ path }) => groupOf(path) === group).map(entry)}
            </div>
          </fieldset>
        ))}
    </form>
  )
}

/** An algorithm's momentum is looked for beside the learning rate. */
const groupOf = (path: string) =>
  /^algorithm\.(beta|s|nesterov)$/.test(path) ? 'Training' : settings[settingNameOf(path)].group

const settingNameOf = (path: string) => path.split('.')[0] as ControlName

function UrlProblems() {
  const problems = useLab((state) => state.urlProblems)
  const said = problems.map(({ field, message }) => ({ field, message: issueText(field, message) }))
  return <AddressProblems problems={said} onDismiss={dismissUrlProblems} />
}

/** Says during a run that the changed settings apply to the next one. */
function ForLater() {
  const run = useLab((state) => state.run)
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const later = useMemo(() => {
    if (!isActive(run)) return false
    const { config } = checkRun(draft, simulated ? null : run.config.workers)
    return (
      !config ||
      !isSameConfig(beforeMeasuring(config), beforeMeasuring(run.config)) ||
      simulated !== (run.simulation !== null)
    )
  }, [run, draft, simulated])
  return (
    <p className="note" role="status">
      {later && runTexts.nextStart}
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

function Cores() {
  const cores = useLab((state) => state.cores)
  const most = navigator.hardwareConcurrency || 1
  if (most === 1) return null
  return (
    <div className="field wide">
      <HelpMark label={runTexts.where.cores} help={runTexts.where.coresHelp} />
      <LazySelect
        label={runTexts.where.cores}
        data={Array.from({ length: most }, (_, i) => ({
          value: String(i + 1),
          label: i + 1 === most ? runTexts.where.allCores(most) : String(i + 1),
        }))}
        value={String(cores)}
        onChange={(value) => value && setCores(Number(value))}
      />
    </div>
  )
}
