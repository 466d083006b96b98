import { dismissUrlProblems, setCores, setSimulated, showAllControls } from '../../lab/page-actions.ts'
import './form.css'
import { Collapse, Group, Progress, Stack, UnstyledButton } from '@mantine/core'
import { useId, useMemo, useState } from 'react'
import { datasetFormats, findAlgorithm, groupNames, isFormatName, isText, publishedFilesOf, settings } from '../../../engine/index.ts'
import {
  activeFields,
  allFields,
  type Draft,
  type FieldSpec,
  fieldAdvice,
  fieldValue,
  isAsked,
  issueText,
  runFields,
  variantFields,
  whyIdle,
} from '../../../form/index.ts'
import { isActive } from '../../base/state.ts'
import { fieldLabel, inPassages } from '../../base/texts/index.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { AddressProblems } from '../../base/widgets/AddressProblems.tsx'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { LazySelect } from '../../base/widgets/LazySelect.tsx'
import type { ControlName } from '../../lab/lessons/schema.ts'
import { lessonTexts } from '../../lab/lessons/texts.ts'
import { shownControls } from '../../lab/lessons/visit.ts'
import { checkRun, tabWorkers } from '../../lab/run/check-run.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { methodTexts } from '../method/texts.ts'
import { FieldInput } from './FieldInput.tsx'
import { RecipeChoice } from './RecipeChoice.tsx'

/** The form for the next run, generated from the run schema. */
export function RunForm() {
  const draft = useLab((state) => state.draft)
  const simulated = useLab((state) => state.simulated)
  const tabs = useLab(tabWorkers)
  const { issues } = useMemo(() => checkRun(draft, tabs), [draft, tabs])
  const unplaced = Object.entries(issues).filter(([path]) => !knownPaths.has(path) || !isAsked(path, draft, simulated))
  return (
    <form className="run-form" aria-label={pageTexts.regions.form} onSubmit={(event) => event.preventDefault()}>
      <UrlProblems />
      <ForLater />
      {unplaced.map(([path, message]) => (
        <p key={path} className="problem" role="alert">
          {fieldLabel(path)}: {fieldAdvice(path, message)}
        </p>
      ))}
      {groupNames.map((group) => (
        <FieldGroup key={group} group={group} draft={draft} simulated={simulated} issues={issues} />
      ))}
      <HiddenControls />
    </form>
  )
}

const knownPaths = new Set(allFields(runFields).map(({ path }) => path))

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
    return !config || JSON.stringify(config) !== JSON.stringify(run.config) || simulated !== (run.simulation !== null)
  }, [run, draft, simulated])
  return (
    <p className="note" role="status">
      {later && runTexts.nextStart}
    </p>
  )
}

interface FieldGroupProps {
  group: (typeof groupNames)[number]
  draft: Draft
  simulated: boolean
  issues: Record<string, string>
}

function FieldGroup({ group, draft, simulated, issues }: FieldGroupProps) {
  const [open, setOpen] = useState(false)
  const id = useId()
  // For text, the field of the model offers other models.
  const active = new Map(activeFields(draft).map((field) => [field.path, field]))
  const controls = useLab(shownControls)
  const isShown = (name: ControlName) => controls === null || controls.includes(name)
  const fields = runFields
    .flatMap(({ path }) => active.get(path) ?? [])
    .filter(
      ({ path }) =>
        settingOf({ path }).group === group &&
        isAsked(path, draft, simulated) &&
        // Invalid fields are always shown, so that the user can correct them.
        (isShown(path.split('.')[0] as ControlName) || issues[path]),
    )
  const where = group === 'Workers' && isShown('where')
  const main = fields.filter((field) => !settingOf(field).isAdvanced)
  const advanced = fields.filter((field) => settingOf(field).isAdvanced)
  const show = open || advanced.some((field) => issues[field.path])
  if (fields.length === 0 && !where) return null
  const entry = (field: FieldSpec) => <Field key={field.path} field={field} draft={draft} issues={issues} />
  return (
    <fieldset>
      <legend className="caption">{group}</legend>
      {where && <WhereToRun />}
      {group === 'Training' && isShown('model') && <RecipeChoice />}
      {main.length > 0 && <div className="fields">{main.map(entry)}</div>}
      {group === 'Data' && isShown('dataset') && <Datasets />}
      {advanced.length > 0 && (
        <>
          <UnstyledButton className="more" aria-expanded={show} aria-controls={id} onClick={() => setOpen(!open)}>
            {show ? runTexts.less : inPassages(runTexts.more(advanced.map((field) => fieldLabel(field.path))), isText(draft.dataset))}
          </UnstyledButton>
          <Collapse expanded={show} keepMounted={false} id={id}>
            <div className="fields">{advanced.map(entry)}</div>
          </Collapse>
        </>
      )}
    </fieldset>
  )
}

const settingOf = ({ path }: Pick<FieldSpec, 'path'>) => settings[path.split('.')[0]]

/** In a lesson that hides controls, a button that shows all of them. */
function HiddenControls() {
  const hides = useLab(({ lesson }) => lesson?.lesson.controls !== undefined)
  const all = useLab((state) => state.allControls)
  if (!hides) return null
  return (
    <UnstyledButton className="more" aria-pressed={all} onClick={() => showAllControls(!all)}>
      {all ? lessonTexts.lessons.fewControls : lessonTexts.lessons.allControls}
    </UnstyledButton>
  )
}

function Field({ field, draft, issues }: { field: FieldSpec; draft: Draft; issues: Record<string, string> }) {
  const value = fieldValue(draft, field)
  if (field.kind !== 'variant') return <FieldInput field={field} value={value} issue={issues[field.path]} />
  const algorithm = findAlgorithm({ id: String(value), rule: String(draft['algorithm.rule'] ?? '') })
  return (
    <>
      <FieldInput field={field} value={value} issue={issues[field.path]} />
      {algorithm && (
        <p className="wide small">
          <strong>{methodTexts.sent}</strong> {Number(draft.clients) > 0 ? methodTexts.sentByClients : algorithm.whatIsSent}{' '}
          <span className="dim">{algorithm.source}</span>
        </p>
      )}
      {variantFields(field, draft)
        .filter(({ path }) => whyIdle(path, draft) === null)
        .map((inner) => (
          <Field key={inner.path} field={inner} draft={draft} issues={issues} />
        ))}
    </>
  )
}

/** Chooses the workers of the next run: the room's tabs, or simulated ones in this tab. */
function WhereToRun() {
  const simulated = useLab((state) => state.simulated)
  const cores = useLab((state) => state.cores)
  const most = navigator.hardwareConcurrency || 1
  return (
    <Stack className="where-to-run" gap={8} mb={2}>
      <div className="field row">
        <Choice
          label={runTexts.where.label}
          options={{ tabs: runTexts.where.tabs, simulated: runTexts.where.simulated }}
          value={simulated ? 'simulated' : 'tabs'}
          onChange={(value) => setSimulated(value === 'simulated')}
        />
        <HelpMark label={runTexts.where.label} help={runTexts.where.help} />
      </div>
      {simulated && <p className="dim small">{runTexts.where.simulatedNote}</p>}
      {most > 1 && (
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
      )}
    </Stack>
  )
}

/** Data sets that are being prepared, and the chosen one if it is missing. */
function Datasets() {
  const datasets = useLab((state) => state.datasets)
  const chosen = useLab((state) => state.draft.dataset)
  const shown = Object.entries(datasets).filter(
    ([name, { state }]) => state === 'preparing' || (state === 'unavailable' && name === chosen),
  )
  return (
    <div aria-live="polite">
      {shown.map(([name, { title, state, fraction, message }]) => (
        <Stack key={name} gap={3} mt={8} className="small">
          <Group justify="space-between">
            <strong>{title}</strong>
            <span className="number">{state === 'preparing' ? `${Math.round(fraction * 100)} %` : runTexts.datasetMissing}</span>
          </Group>
          {state === 'preparing' && <Progress size="sm" value={fraction * 100} aria-label={`Preparing ${title}`} />}
          {message && <p className="dim">{message}</p>}
          {state === 'unavailable' && isFormatName(name) && <p className="dim">{runTexts.drop(publishedFilesOf(datasetFormats[name]))}</p>}
        </Stack>
      ))}
    </div>
  )
}
