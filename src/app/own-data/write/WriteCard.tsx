import { Button, Group, NativeSelect, Slider, Textarea } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { create } from 'zustand'
import { trainedIn } from '../../../cluster/index.ts'
import { isTextModel, LabError, messageOf, type TrainedModel, USUAL_TEMPERATURE } from '../../../engine/index.ts'
import type { ShownRun } from '../../base/state.ts'
import { pageTexts } from '../../base/texts/page.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { MOST_CHARACTERS } from '../../base/words.ts'
import { writingTexts as words } from '../../lab/own-data/write-texts.ts'
import { useInsight } from '../../lab/predictions/insight-store.ts'
import { addToLog } from '../../lab/store.ts'
import { write } from '../../lab/worker/job-thread.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'

interface Writer {
  value: string
  label: string
  model(): TrainedModel
}

/** The models that can write: those of the run that this page still has, and one from a file. */
function useWriters(run: ShownRun | null): Writer[] {
  const models = useInsight((state) => (run && state.run === run.id ? state.models : null))
  const opened = useWriting((state) => state.opened)
  const writers: Writer[] = []
  const first = models?.get(Math.min(...models.keys()))
  if (run && models && first) {
    writers.push({ value: EVERYONE, label: words.everyone, model: () => trainedIn(run.config, first.averaged) })
    if (run.workers.length > 1)
      for (const [rank, { own }] of [...models].sort(([a], [b]) => a - b))
        writers.push({
          value: String(rank),
          label: words.ownOf(run.workers[rank]?.name ?? pageTexts.worker(rank)),
          model: () => trainedIn(run.config, own),
        })
  }
  if (opened) writers.push({ value: OPENED, label: opened.name, model: () => opened.trained })
  return writers
}

/** Opens a model of text from a file, to write with it. */
function open(trained: TrainedModel, name: string): void {
  if (!isTextModel(trained.model)) throw new LabError('model', words.onlyTexts(trained.model))
  useWriting.setState({ opened: { name, trained }, chosen: OPENED })
}

/** Lets a model continue what people type: one of the run, or from a file. */
export function WriteCard({ run }: { run: ShownRun | null }) {
  const { beginning: typed, text, isWriting, chosen } = useWriting()
  const writers = useWriters(run)
  const writer = writers.find(({ value }) => value === chosen) ?? writers.at(0)
  if (!writer)
    return (
      <Group gap="8px 14px">
        {run?.phase === 'replay' && <p className="dim">{words.replayed}</p>}
        <OpenModelButton onOpen={open} />
      </Group>
    )
  const beginning = typed ?? (run?.config.dataset === 'own-texts' ? '' : words.example)
  const start = () => void startWriting(writer.model(), beginning)
  return (
    <Card title={words.write} help={words.writeHelp} gap={8}>
      <Textarea
        size="sm"
        aria-label={words.beginning}
        autosize
        minRows={1}
        maxRows={6}
        value={beginning}
        onChange={(event) => useWriting.setState({ beginning: event.currentTarget.value })}
      />
      <Group gap="8px 14px">
        {/* One button, so that the focus stays where it is. */}
        <Button
          color={isWriting ? 'red' : undefined}
          leftSection={isWriting ? <SquareIcon size={12} /> : <PlayIcon size={12} />}
          onClick={isWriting ? stopWriting : start}
        >
          {isWriting ? words.stop : words.start}
        </Button>
        {writers.length > 1 && (
          <NativeSelect
            aria-label={words.model}
            value={writer.value}
            onChange={(event) => useWriting.setState({ chosen: event.currentTarget.value })}
            data={writers.map(({ value, label }) => ({ value, label }))}
          />
        )}
        <OpenModelButton onOpen={open} />
        <Temperature />
      </Group>
      {text && (
        // Screen readers hear when the text is complete, instead of every word while others still come.
        <section className="written" dir="auto" aria-label={words.written} aria-busy={isWriting}>
          <span className="dim">{text.beginning}</span>
          {text.continued}
        </section>
      )}
      <p className="visually-hidden" role="status">
        {isWriting ? words.isWriting : text && words.done(text.continued.length)}
      </p>
    </Card>
  )
}

function Temperature() {
  const temperature = useWriting((state) => state.temperature)
  return (
    <div className="temperature">
      <span aria-hidden="true">
        {words.temperature} <span className="number">{temperature.toFixed(1)}</span>
      </span>
      <Slider
        min={0}
        max={1.5}
        step={0.1}
        value={temperature}
        onChange={(temperature) => useWriting.setState({ temperature })}
        thumbLabel={words.temperature}
        thumbValueText={temperature.toFixed(1)}
      />
      <HelpMark label={words.temperature} help={words.temperatureHelp} />
    </div>
  )
}

/** What people have typed and a model has continued. It stays while they look at other views. */
interface Writing {
  /** null until they type one */
  beginning: string | null
  temperature: number
  /** null before the first text */
  text: { beginning: string; continued: string } | null
  isWriting: boolean
  /** a model from a file */
  opened: { name: string; trained: TrainedModel } | null
  /** which of the models writes, as in WriteCard */
  chosen: string
}

/** Choices of a model, besides the ranks of workers. */
const [EVERYONE, OPENED] = ['everyone', 'opened']

const useWriting = create<Writing>()(() => ({
  beginning: null,
  temperature: USUAL_TEMPERATURE,
  text: null,
  isWriting: false,
  opened: null,
  chosen: EVERYONE,
}))

let stopping = new AbortController()

const stopWriting = (): void => stopping.abort()

/** Lets a model continue a beginning, in another way each time. */
async function startWriting(trained: TrainedModel, beginning: string): Promise<void> {
  const { temperature } = useWriting.getState()
  stopping = new AbortController()
  useWriting.setState({ text: { beginning, continued: '' }, isWriting: true })
  const add = (word: string) => useWriting.setState(({ text }) => ({ text: { beginning, continued: (text?.continued ?? '') + word } }))
  const [seed] = crypto.getRandomValues(new Uint32Array(1))
  try {
    await write({ trained, beginning, temperature, seed, most: MOST_CHARACTERS }, add, stopping.signal)
  } catch (error) {
    addToLog('error', words.failed(messageOf(error)))
  }
  useWriting.setState({ isWriting: false })
}
