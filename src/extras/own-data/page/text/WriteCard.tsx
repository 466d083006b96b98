import { Button, Group, NativeSelect, Slider, Textarea } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import type { ShownRun } from '../../../../app/api/base.ts'
import { pageTexts } from '../../../../app/api/base.ts'
import { useInsight } from '../../../../app/api/lab.ts'
import { Card, HelpMark } from '../../../../app/api/widgets.ts'
import { toTrainedModel } from '../../../../cluster/index.ts'
import type { TrainedModel } from '../../../../engine/index.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'
import { writingTexts as words } from './texts.ts'
import {
  chooseWriting,
  EVERYONE,
  OPENED,
  openWriter,
  startWriting,
  stopWriting,
  useWriting,
} from './writing-store.ts'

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
    writers.push({
      value: EVERYONE,
      label: words.everyone,
      model: () => toTrainedModel(run.config, first.averaged),
    })
    if (run.workers.length > 1)
      for (const [rank, { own }] of [...models].sort(([a], [b]) => a - b))
        writers.push({
          value: String(rank),
          label: words.ownOf(run.workers[rank]?.name ?? pageTexts.worker(rank)),
          model: () => toTrainedModel(run.config, own),
        })
  }
  if (opened) writers.push({ value: OPENED, label: opened.name, model: () => opened.trained })
  return writers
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
        <OpenModelButton onOpen={openWriter} />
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
        onChange={(event) => chooseWriting({ beginning: event.currentTarget.value })}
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
            onChange={(event) => chooseWriting({ chosen: event.currentTarget.value })}
            data={writers.map(({ value, label }) => ({ value, label }))}
          />
        )}
        <OpenModelButton onOpen={openWriter} />
        <Temperature />
      </Group>
      {text && (
        // Screen readers hear when the text is complete, instead of every word while others still
        // come.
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
        onChange={(temperature) => chooseWriting({ temperature })}
        thumbLabel={words.temperature}
        thumbValueText={temperature.toFixed(1)}
      />
      <HelpMark label={words.temperature} help={words.temperatureHelp} />
    </div>
  )
}
