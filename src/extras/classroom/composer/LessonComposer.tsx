/*
 * The *composer*, a form in which a teacher writes a lesson without code. A lesson has steps, and a
 * step has one or more runs, each of which pupils start with a button. A run takes its settings
 * from the dashboard's run form. The resulting link contains the whole lesson.
 */

import {
  ActionIcon,
  Button,
  Divider,
  Group,
  MultiSelect,
  Stack,
  Textarea,
  TextInput,
} from '@mantine/core'
import { ArrowDownIcon, ArrowUpIcon, LinkIcon } from 'lucide-react'
import { use, useEffect, useId, useRef } from 'react'
import { getFieldLabel } from '../../../app/api/base.ts'
import { WhereChoice } from '../../../app/api/dashboard.ts'
import {
  checkRunDraft,
  countTabWorkers,
  runTexts,
  setDraft,
  setSimulated,
  swarmTexts,
  useLab,
  writeUrl,
} from '../../../app/api/lab.ts'
import {
  type ControlName,
  controlNames,
  encodeLesson,
  type Lesson,
  LessonError,
  openLesson,
  parseLesson,
} from '../../../app/api/lessons.ts'
import { describeDifferences } from '../../../app/api/records.ts'
import { CopyButton } from '../../../app/api/widgets.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { findMinimalDraft } from '../../../library/index.ts'
import { closeComposer } from '../page-actions.ts'
import { describeComposerIssue } from './composed-field.ts'
import {
  type ComposedStep,
  type Composition,
  changeComposition,
  changeStep,
  createComposedStep,
  moveStep,
  removeStep,
  replaceRuns,
  toLessonInput,
  useComposition,
} from './composition.ts'
import { DraftSelect } from './DraftSelect.tsx'
import { openInitialDraft, startDraft } from './drafts.ts'
import { saveLesson } from './lesson-file.ts'
import { composerTexts } from './texts.ts'

const texts = composerTexts

const MAX_RUNS_PER_STEP = 6

export function LessonComposer() {
  use(openInitialDraft())
  const isComposing = useLab((state) => state.composing)
  const composition = useComposition()
  const formConfig = useFormConfig()
  const heading = useRef<HTMLHeadingElement>(null)
  // The composer opens at the top of a column that may be scrolled down. The focus brings it into
  // view.
  useEffect(() => {
    if (isComposing) heading.current?.focus()
  }, [isComposing])
  if (!isComposing) return null
  const { title, summary, conclusion, controls: shownControls, steps } = composition
  const addStep = () => {
    if (!formConfig) return
    const { view } = useLab.getState()
    const newStep = createComposedStep({
      title: '',
      text: '',
      watch: '',
      questions: '',
      view,
      runs: [{ label: '', config: formConfig }],
    })
    changeComposition({ steps: [...steps, newStep] })
  }
  return (
    <section className="card lesson" aria-label={texts.title}>
      <header>
        <h2 ref={heading} tabIndex={-1}>
          {texts.title}
        </h2>
        <button type="button" className="plain" onClick={() => closeComposer()}>
          {texts.close}
        </button>
      </header>
      <p className="dim">{texts.help}</p>
      <DraftSelect />
      <TextInput
        label={texts.lessonTitle}
        value={title}
        maxLength={80}
        onChange={(event) => changeComposition({ title: event.target.value })}
      />
      <TextInput
        label={texts.summary}
        value={summary}
        maxLength={240}
        onChange={(event) => changeComposition({ summary: event.target.value })}
      />
      <WhereChoice
        simulated={composition.simulated}
        onChange={(simulated) => {
          changeComposition({ simulated })
          setSimulated(simulated)
        }}
      />
      {steps.map((step, index) => (
        <StepEditor key={step.key} step={step} index={index} />
      ))}
      <Button variant="light" disabled={!formConfig} onClick={addStep}>
        {texts.addStep}
      </Button>
      <Textarea
        label={texts.conclusion}
        autosize
        minRows={2}
        value={conclusion}
        maxLength={1_000}
        onChange={(event) => changeComposition({ conclusion: event.target.value })}
      />
      <MultiSelect
        label={texts.controls}
        placeholder={shownControls.length === 0 ? texts.allControls : undefined}
        data={controlNames.map((value) => ({ value, label: getControlLabel(value) }))}
        value={shownControls}
        clearable
        searchable
        onChange={(chosenControls) =>
          changeComposition({ controls: chosenControls as ControlName[] })
        }
      />
      {steps.length > 0 && <ShareSection composition={composition} />}
    </section>
  )
}

/** Returns the label of a control of the run form. `where` chooses between tabs and simulated workers. */
function getControlLabel(name: ControlName): string {
  if (name === 'where') return runTexts.where.label
  return getFieldLabel(name === 'algorithm' ? 'algorithm.id' : name)
}

/** Returns the configuration in the run form, or null while it is invalid. */
function useFormConfig() {
  const formSettings = useLab((state) => state.draft)
  const tabCount = useLab(countTabWorkers)
  return checkRunDraft(formSettings, tabCount).config
}

function StepEditor({ step, index }: { step: ComposedStep; index: number }) {
  const headingId = useId()
  const formConfig = useFormConfig()
  const { title, text, watch: whatToWatch, questions, runs } = step
  const updateStep = (changes: Partial<ComposedStep>) => changeStep(step.key, changes)
  // The first run is described by how it differs from the defaults, the others by how they differ
  // from the first.
  const getReferenceConfig = (runIndex: number) =>
    runIndex === 0 ? parseRunConfig({}) : runs[0].config
  return (
    <Stack component="section" gap={6} aria-labelledby={headingId}>
      <Divider />
      <Group component="header" justify="space-between">
        <h3 id={headingId}>{texts.step(index + 1)}</h3>
        <StepButtons step={step} index={index} />
      </Group>
      <TextInput
        label={texts.stepTitle}
        value={title}
        maxLength={80}
        onChange={(event) => updateStep({ title: event.target.value })}
      />
      <Textarea
        label={texts.text}
        description={texts.textHelp}
        autosize
        minRows={2}
        value={text}
        onChange={(event) => updateStep({ text: event.target.value })}
      />
      <TextInput
        label={texts.whatToWatch}
        value={whatToWatch}
        maxLength={300}
        onChange={(event) => updateStep({ watch: event.target.value })}
      />
      <Textarea
        label={texts.seen}
        autosize
        value={step.others?.seen ?? ''}
        maxLength={800}
        onChange={(event) => updateStep({ others: { ...step.others, seen: event.target.value } })}
      />
      <Textarea
        label={texts.questions}
        description={texts.questionsHelp}
        autosize
        minRows={2}
        value={questions}
        onChange={(event) => updateStep({ questions: event.target.value })}
      />
      {runs.map(({ label, config }, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: runs have no other identity, and their fields no state of their own
        <div key={i}>
          <TextInput
            label={runs.length > 1 ? texts.runLabel(i + 1) : texts.singleRunLabel}
            description={describeDifferences(config, getReferenceConfig(i))}
            value={label}
            maxLength={60}
            onChange={(event) =>
              updateStep({ runs: runs.with(i, { ...runs[i], label: event.target.value }) })
            }
          />
          <Group gap={10} className="small">
            <button
              type="button"
              className="plain"
              aria-label={texts.runActionLabel(texts.showInForm, i + 1)}
              onClick={() => setDraft(findMinimalDraft(config))}
            >
              {texts.showInForm}
            </button>
            <button
              type="button"
              className="plain"
              aria-label={texts.runActionLabel(texts.takeFromForm, i + 1)}
              disabled={!formConfig}
              onClick={() =>
                formConfig && replaceRuns(step, runs.with(i, { ...runs[i], config: formConfig }))
              }
            >
              {texts.takeFromForm}
            </button>
            {runs.length > 1 && (
              <button
                type="button"
                className="plain"
                aria-label={texts.runActionLabel(texts.removeRun, i + 1)}
                onClick={() => replaceRuns(step, runs.toSpliced(i, 1))}
              >
                {texts.removeRun}
              </button>
            )}
          </Group>
        </div>
      ))}
      <Button
        size="compact-xs"
        variant="default"
        disabled={!formConfig || runs.length >= MAX_RUNS_PER_STEP}
        onClick={() =>
          formConfig && updateStep({ runs: [...runs, { label: '', config: formConfig }] })
        }
      >
        {texts.addRun}
      </Button>
    </Stack>
  )
}

/** Buttons that move a step or remove it. */
function StepButtons({ step, index }: { step: ComposedStep; index: number }) {
  const lastIndex = useComposition(({ steps }) => steps.length - 1)
  return (
    <Group gap={2}>
      <ActionIcon
        variant="subtle"
        size="sm"
        aria-label={texts.moveUp(index + 1)}
        disabled={index === 0}
        onClick={() => moveStep(index, -1)}
      >
        <ArrowUpIcon size={12} />
      </ActionIcon>
      <ActionIcon
        variant="subtle"
        size="sm"
        aria-label={texts.moveDown(index + 1)}
        disabled={index === lastIndex}
        onClick={() => moveStep(index, 1)}
      >
        <ArrowDownIcon size={12} />
      </ActionIcon>
      <button type="button" className="plain" onClick={() => removeStep(step)}>
        {texts.remove}
      </button>
    </Group>
  )
}

/** The link to the lesson, or a list of what is still missing. */
function ShareSection({ composition }: { composition: Composition }) {
  const { lesson, problems } = validateComposition(composition)
  if (!lesson)
    return (
      <div className="problem" role="status">
        {texts.problemsHeading}
        <ul>
          {[...new Set(problems.map(describeComposerIssue))].map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      </div>
    )
  const encodedLesson = encodeLesson(toLessonInput(composition))
  const lessonPosition = { lesson, step: 0, code: encodedLesson }
  const buildLink = () =>
    writeUrl(new URL(location.href), {
      draft: {},
      simulated: lesson.simulated,
      lesson: lessonPosition,
      room: '',
      secret: '',
    }).href
  return (
    <Group gap={6}>
      <CopyButton value={buildLink()}>
        {({ copied, copy }) => (
          <Button leftSection={<LinkIcon />} onClick={copy}>
            {copied ? swarmTexts.add.copied : texts.copy}
          </Button>
        )}
      </CopyButton>
      <Button
        variant="default"
        title={texts.saveHint}
        onClick={() => saveLesson(toLessonInput(composition))}
      >
        {texts.save}
      </Button>
      <Button variant="default" onClick={() => tryLesson(lesson, encodedLesson)}>
        {texts.tryLesson}
      </Button>
      <Button variant="subtle" color="gray" onClick={() => startDraft()}>
        {texts.clear}
      </Button>
      <p className="dim">{texts.linkLength(buildLink().length)}</p>
    </Group>
  )
}

function tryLesson(lesson: Lesson, encodedLesson: string): void {
  closeComposer()
  openLesson(lesson, encodedLesson)
}

function validateComposition(composition: Composition) {
  try {
    return { lesson: parseLesson(toLessonInput(composition)), problems: [] }
  } catch (error) {
    if (!(error instanceof LessonError)) throw error
    return { lesson: null, problems: error.issues }
  }
}
