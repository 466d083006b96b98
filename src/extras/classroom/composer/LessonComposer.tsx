/*
 * The *composer*, a form in which a teacher writes a lesson without code. Each step takes its
 * settings from the run form, and the resulting link contains the whole lesson.
 */

import {
  ActionIcon,
  Button,
  Divider,
  Group,
  MultiSelect,
  NativeSelect,
  Stack,
  Textarea,
  TextInput,
} from '@mantine/core'
import { ArrowDownIcon, ArrowUpIcon, LinkIcon } from 'lucide-react'
import { useEffect, useId, useRef } from 'react'
import { getFieldLabel } from '../../../app/api/base.ts'
import {
  checkRunDraft,
  countTabWorkers,
  omitHomeRoom,
  runTexts,
  setDraft,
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
  listLessons,
  openLesson,
  parseLesson,
} from '../../../app/api/lessons.ts'
import { describeDifferences } from '../../../app/api/records.ts'
import { CopyButton } from '../../../app/api/widgets.ts'
import { parseRunConfig } from '../../../engine/index.ts'
import { findMinimalDraft } from '../../../library/index.ts'
import { describeComposerIssue } from './composed-field.ts'
import {
  type ComposedRun,
  type ComposedStep,
  type Composition,
  changeComposition,
  changeStep,
  clearComposition,
  closeComposer,
  createComposedStep,
  moveStep,
  removeStep,
  startCompositionFrom,
  toLessonInput,
  useComposition,
} from './composition.ts'
import { saveLesson } from './lesson-file.ts'
import { composerTexts } from './texts.ts'

const texts = composerTexts

export function LessonComposer() {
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
  const { title, summary, conclusion, controls, steps } = composition
  const addStep = () =>
    formConfig &&
    changeComposition({
      ...(steps.length === 0 && { simulated: useLab.getState().simulated }),
      steps: [
        ...steps,
        createComposedStep({
          title: '',
          text: '',
          watch: '',
          questions: '',
          view: useLab.getState().view,
          runs: [{ label: '', config: formConfig }],
        }),
      ],
    })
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
      <TemplateSelect />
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
        placeholder={controls.length === 0 ? texts.allControls : undefined}
        data={controlNames.map((value) => ({ value, label: getControlLabel(value) }))}
        value={controls}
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

/** Lets the teacher start from an existing lesson: the one that is open, or a built-in one. */
function TemplateSelect() {
  const openPosition = useLab(({ lesson }) => lesson)
  const lessons = [...(openPosition?.code ? [openPosition.lesson] : []), ...listLessons()]
  const startFrom = (lesson: Lesson | undefined) => lesson && startCompositionFrom(lesson)
  return (
    <NativeSelect
      label={texts.beginWith}
      value=""
      data={[
        { value: '', label: texts.choose },
        ...lessons.map(({ title }, i) => ({ value: String(i), label: title })),
      ]}
      onChange={({ currentTarget }) =>
        currentTarget.value !== '' && startFrom(lessons[Number(currentTarget.value)])
      }
    />
  )
}

const getControlLabel = (name: ControlName) =>
  name === 'where'
    ? runTexts.where.label
    : getFieldLabel(name === 'algorithm' ? 'algorithm.id' : name)

/** Returns the configuration in the run form, or null while it is invalid. */
function useFormConfig() {
  const draft = useLab((state) => state.draft)
  const tabCount = useLab(countTabWorkers)
  return checkRunDraft(draft, tabCount).config
}

function StepEditor({ step, index }: { step: ComposedStep; index: number }) {
  const id = useId()
  const formConfig = useFormConfig()
  const updateStep = (changes: Partial<ComposedStep>) => changeStep(step.key, changes)
  const updateRun = (i: number, changes: Partial<ComposedRun>) =>
    updateStep({ runs: runs.map((run, j) => (j === i ? { ...run, ...changes } : run)) })
  const { title, text, watch, questions, runs } = step
  return (
    <Stack component="section" gap={6} aria-labelledby={id}>
      <Divider />
      <Group component="header" justify="space-between">
        <h3 id={id}>{texts.step(index + 1)}</h3>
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
        label={texts.watch}
        value={watch}
        maxLength={300}
        onChange={(event) => updateStep({ watch: event.target.value })}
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
        // biome-ignore lint/suspicious/noArrayIndexKey: buttons have no other identity, and their fields no state of their own
        <div key={i}>
          <TextInput
            label={runs.length > 1 ? texts.button(i + 1) : texts.onlyButton}
            description={describeDifferences(config, i === 0 ? parseRunConfig({}) : runs[0].config)}
            value={label}
            maxLength={60}
            onChange={(event) => updateRun(i, { label: event.target.value })}
          />
          <Group gap={10} className="small">
            <button
              type="button"
              className="plain"
              aria-label={texts.ofButton(texts.toForm, i + 1)}
              onClick={() => setDraft(findMinimalDraft(config))}
            >
              {texts.toForm}
            </button>
            <button
              type="button"
              className="plain"
              aria-label={texts.ofButton(texts.fromForm, i + 1)}
              disabled={!formConfig}
              onClick={() => formConfig && updateRun(i, { config: formConfig })}
            >
              {texts.fromForm}
            </button>
            {runs.length > 1 && (
              <button
                type="button"
                className="plain"
                aria-label={texts.ofButton(texts.removeButton, i + 1)}
                onClick={() => updateStep({ runs: runs.filter((_, j) => j !== i) })}
              >
                {texts.removeButton}
              </button>
            )}
          </Group>
        </div>
      ))}
      <Button
        size="compact-xs"
        variant="default"
        disabled={!formConfig || runs.length >= 6}
        onClick={() =>
          formConfig && updateStep({ runs: [...runs, { label: '', config: formConfig }] })
        }
      >
        {texts.addButton}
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
        aria-label={texts.earlier(index + 1)}
        disabled={index === 0}
        onClick={() => moveStep(index, -1)}
      >
        <ArrowUpIcon size={12} />
      </ActionIcon>
      <ActionIcon
        variant="subtle"
        size="sm"
        aria-label={texts.later(index + 1)}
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
  const room = useLab((state) => state.room)
  const { lesson, problems } = validateComposition(composition)
  if (!lesson)
    return (
      <div className="problem" role="status">
        {texts.missing}
        <ul>
          {[...new Set(problems.map(describeComposerIssue))].map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      </div>
    )
  const code = encodeLesson(toLessonInput(composition))
  const position = { lesson, step: 0, code }
  const buildLink = () =>
    writeUrl(new URL(location.href), {
      draft: {},
      simulated: lesson.simulated,
      lesson: position,
      ...omitHomeRoom(room),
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
      <Button variant="default" onClick={() => tryLesson(lesson, code)}>
        {texts.try}
      </Button>
      <Button variant="subtle" color="gray" onClick={clearComposition}>
        {texts.clear}
      </Button>
      <p className="dim">{texts.length(buildLink().length)}</p>
    </Group>
  )
}

function tryLesson(lesson: Lesson, code: string): void {
  closeComposer()
  openLesson(lesson, code)
}

function validateComposition(composition: Composition) {
  try {
    return { lesson: parseLesson(toLessonInput(composition)), problems: [] }
  } catch (error) {
    if (!(error instanceof LessonError)) throw error
    return { lesson: null, problems: error.issues }
  }
}
