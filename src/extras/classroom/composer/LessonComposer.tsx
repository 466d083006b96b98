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
import { fieldLabel } from '../../../app/api/base.ts'
import {
  checkRun,
  countTabWorkers,
  omitHomeRoom,
  runTexts,
  setDraft,
  swarmTexts,
  useLab,
  writeUrl,
} from '../../../app/api/lab.ts'
import {
  allLessons,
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
import { composedIssue } from './composed-field.ts'
import {
  type ComposedRun,
  type ComposedStep,
  type Composition,
  changeComposition,
  changeStep,
  clearComposition,
  closeComposer,
  composeFrom,
  lessonOf,
  moveStep,
  newStep,
  removeStep,
  useComposition,
} from './composition.ts'
import { saveLesson } from './lesson-file.ts'
import { composerTexts } from './texts.ts'

const t = composerTexts

/**
 * A form to write a lesson without code: each step takes the settings of the run form, and a link
 * contains the whole lesson.
 */
export function LessonComposer() {
  const composing = useLab((state) => state.composing)
  const composition = useComposition()
  const taken = useTakenConfig()
  const heading = useRef<HTMLHeadingElement>(null)
  // The composer opens at the top of a column that may be scrolled down. The focus brings it into
  // view.
  useEffect(() => {
    if (composing) heading.current?.focus()
  }, [composing])
  if (!composing) return null
  const { title, summary, conclusion, controls, steps } = composition
  const addStep = () =>
    taken &&
    changeComposition({
      ...(steps.length === 0 && { simulated: useLab.getState().simulated }),
      steps: [
        ...steps,
        newStep({
          title: '',
          text: '',
          watch: '',
          questions: '',
          view: useLab.getState().view,
          runs: [{ label: '', config: taken }],
        }),
      ],
    })
  return (
    <section className="card lesson" aria-label={t.title}>
      <header>
        <h2 ref={heading} tabIndex={-1}>
          {t.title}
        </h2>
        <button type="button" className="plain" onClick={() => closeComposer()}>
          {t.close}
        </button>
      </header>
      <p className="dim">{t.help}</p>
      <Beginning />
      <TextInput
        label={t.lessonTitle}
        value={title}
        maxLength={80}
        onChange={(event) => changeComposition({ title: event.target.value })}
      />
      <TextInput
        label={t.summary}
        value={summary}
        maxLength={240}
        onChange={(event) => changeComposition({ summary: event.target.value })}
      />
      {steps.map((step, index) => (
        <StepEditor key={step.key} step={step} index={index} />
      ))}
      <Button variant="light" disabled={!taken} onClick={addStep}>
        {t.addStep}
      </Button>
      <Textarea
        label={t.conclusion}
        autosize
        minRows={2}
        value={conclusion}
        maxLength={1_000}
        onChange={(event) => changeComposition({ conclusion: event.target.value })}
      />
      <MultiSelect
        label={t.controls}
        placeholder={controls.length === 0 ? t.allControls : undefined}
        data={controlNames.map((value) => ({ value, label: controlLabel(value) }))}
        value={controls}
        clearable
        searchable
        onChange={(chosen) => changeComposition({ controls: chosen as ControlName[] })}
      />
      {steps.length > 0 && <Share composition={composition} />}
    </section>
  )
}

/** Takes an existing lesson as the beginning: the one that is open, or one of the library. */
function Beginning() {
  const open = useLab(({ lesson }) => lesson)
  const lessons = [...(open?.code ? [open.lesson] : []), ...allLessons()]
  const take = (lesson: Lesson | undefined) => lesson && composeFrom(lesson)
  return (
    <NativeSelect
      label={t.beginWith}
      value=""
      data={[
        { value: '', label: t.choose },
        ...lessons.map(({ title }, i) => ({ value: String(i), label: title })),
      ]}
      onChange={({ currentTarget }) =>
        currentTarget.value !== '' && take(lessons[Number(currentTarget.value)])
      }
    />
  )
}

const controlLabel = (name: ControlName) =>
  name === 'where' ? runTexts.where.label : fieldLabel(name === 'algorithm' ? 'algorithm.id' : name)

/** The configuration in the run form; null while it is invalid. */
function useTakenConfig() {
  const draft = useLab((state) => state.draft)
  const tabs = useLab(countTabWorkers)
  return checkRun(draft, tabs).config
}

function StepEditor({ step, index }: { step: ComposedStep; index: number }) {
  const id = useId()
  const taken = useTakenConfig()
  const put = (changes: Partial<ComposedStep>) => changeStep(step.key, changes)
  const putRun = (i: number, changes: Partial<ComposedRun>) =>
    put({ runs: runs.map((run, j) => (j === i ? { ...run, ...changes } : run)) })
  const { title, text, watch, questions, runs } = step
  return (
    <Stack component="section" gap={6} aria-labelledby={id}>
      <Divider />
      <Group component="header" justify="space-between">
        <h3 id={id}>{t.step(index + 1)}</h3>
        <StepButtons step={step} index={index} />
      </Group>
      <TextInput
        label={t.stepTitle}
        value={title}
        maxLength={80}
        onChange={(event) => put({ title: event.target.value })}
      />
      <Textarea
        label={t.text}
        description={t.textHelp}
        autosize
        minRows={2}
        value={text}
        onChange={(event) => put({ text: event.target.value })}
      />
      <TextInput
        label={t.watch}
        value={watch}
        maxLength={300}
        onChange={(event) => put({ watch: event.target.value })}
      />
      <Textarea
        label={t.questions}
        description={t.questionsHelp}
        autosize
        minRows={2}
        value={questions}
        onChange={(event) => put({ questions: event.target.value })}
      />
      {runs.map(({ label, config }, i) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: buttons have no other identity, and their fields no state of their own
        <div key={i}>
          <TextInput
            label={runs.length > 1 ? t.button(i + 1) : t.onlyButton}
            description={describeDifferences(config, i === 0 ? parseRunConfig({}) : runs[0].config)}
            value={label}
            maxLength={60}
            onChange={(event) => putRun(i, { label: event.target.value })}
          />
          <Group gap={10} className="small">
            <button
              type="button"
              className="plain"
              aria-label={t.ofButton(t.toForm, i + 1)}
              onClick={() => setDraft(findMinimalDraft(config))}
            >
              {t.toForm}
            </button>
            <button
              type="button"
              className="plain"
              aria-label={t.ofButton(t.fromForm, i + 1)}
              disabled={!taken}
              onClick={() => taken && putRun(i, { config: taken })}
            >
              {t.fromForm}
            </button>
            {runs.length > 1 && (
              <button
                type="button"
                className="plain"
                aria-label={t.ofButton(t.removeButton, i + 1)}
                onClick={() => put({ runs: runs.filter((_, j) => j !== i) })}
              >
                {t.removeButton}
              </button>
            )}
          </Group>
        </div>
      ))}
      <Button
        size="compact-xs"
        variant="default"
        disabled={!taken || runs.length >= 6}
        onClick={() => taken && put({ runs: [...runs, { label: '', config: taken }] })}
      >
        {t.addButton}
      </Button>
    </Stack>
  )
}

/** Buttons that move a step or remove it. */
function StepButtons({ step, index }: { step: ComposedStep; index: number }) {
  const last = useComposition(({ steps }) => steps.length - 1)
  return (
    <Group gap={2}>
      <ActionIcon
        variant="subtle"
        size="sm"
        aria-label={t.earlier(index + 1)}
        disabled={index === 0}
        onClick={() => moveStep(index, -1)}
      >
        <ArrowUpIcon size={12} />
      </ActionIcon>
      <ActionIcon
        variant="subtle"
        size="sm"
        aria-label={t.later(index + 1)}
        disabled={index === last}
        onClick={() => moveStep(index, 1)}
      >
        <ArrowDownIcon size={12} />
      </ActionIcon>
      <button type="button" className="plain" onClick={() => removeStep(step)}>
        {t.remove}
      </button>
    </Group>
  )
}

/** The link to the lesson, or a list of what is still missing. */
function Share({ composition }: { composition: Composition }) {
  const room = useLab((state) => state.room)
  const { lesson, problems } = check(composition)
  if (!lesson)
    return (
      <div className="problem" role="status">
        {t.missing}
        <ul>
          {[...new Set(problems.map(composedIssue))].map((problem) => (
            <li key={problem}>{problem}</li>
          ))}
        </ul>
      </div>
    )
  const code = encodeLesson(lessonOf(composition))
  const place = { lesson, step: 0, code }
  const link = () =>
    writeUrl(new URL(location.href), {
      draft: {},
      simulated: lesson.simulated,
      lesson: place,
      ...omitHomeRoom(room),
    }).href
  return (
    <Group gap={6}>
      <CopyButton value={link()}>
        {({ copied, copy }) => (
          <Button leftSection={<LinkIcon />} onClick={copy}>
            {copied ? swarmTexts.add.copied : t.copy}
          </Button>
        )}
      </CopyButton>
      <Button
        variant="default"
        title={t.saveHint}
        onClick={() => saveLesson(lessonOf(composition))}
      >
        {t.save}
      </Button>
      <Button variant="default" onClick={() => tryLesson(lesson, code)}>
        {t.try}
      </Button>
      <Button variant="subtle" color="gray" onClick={clearComposition}>
        {t.clear}
      </Button>
      <p className="dim">{t.length(link().length)}</p>
    </Group>
  )
}

function tryLesson(lesson: Lesson, code: string): void {
  closeComposer()
  openLesson(lesson, code)
}

function check(composition: Composition) {
  try {
    return { lesson: parseLesson(lessonOf(composition)), problems: [] }
  } catch (error) {
    if (!(error instanceof LessonError)) throw error
    return { lesson: null, problems: error.issues }
  }
}
