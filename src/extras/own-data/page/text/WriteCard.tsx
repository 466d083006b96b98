/*
 * The card on which a language model continues a prompt that the user types.
 */

import { Button, Group, NativeSelect, Slider, Textarea } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import type { ShownRun } from '../../../../app/api/base.ts'
import { pageTexts } from '../../../../app/api/base.ts'
import { useInsight, useLab } from '../../../../app/api/lab.ts'
import { Card, HelpMark } from '../../../../app/api/widgets.ts'
import { toTrainedModel } from '../../../../cluster/index.ts'
import type { TrainedModel } from '../../../../engine/index.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'
import { writingTexts as words } from './texts.ts'
import {
  AVERAGED_MODEL,
  OPENED_MODEL,
  startWriting,
  stopWriting,
  updateWriting,
  useWriting,
} from './writing-store.ts'

interface ModelOption {
  value: string
  label: string
  buildModel(): TrainedModel
}

/**
 * Returns the models that can be chosen: the run's averaged model, its workers' local models that
 * this page has, and one from a file.
 */
function useModelOptions(run: ShownRun | null): ModelOption[] {
  const models = useInsight((state) => (run && state.runId === run.id ? state.models : null))
  const storedModels = useLab(({ replay }) => (run ? replay?.models : undefined))
  const openedModel = useWriting((state) => state.openedModel)
  const options: ModelOption[] = []
  // `models` is keyed by rank. Each worker's entry has its own weights and the averaged ones.
  const firstWorkerModels = models?.get(Math.min(...models.keys())) ?? storedModels
  if (run && firstWorkerModels) {
    options.push({
      value: AVERAGED_MODEL,
      label: words.averagedModel,
      buildModel: () => toTrainedModel(run.config, firstWorkerModels.averaged),
    })
    if (models && run.workers.length > 1)
      for (const [rank, { own: localWeights }] of [...models].sort(([a], [b]) => a - b))
        options.push({
          value: String(rank),
          label: words.localModelOf(run.workers[rank]?.name ?? pageTexts.worker(rank)),
          buildModel: () => toTrainedModel(run.config, localWeights),
        })
  }
  if (openedModel)
    options.push({
      value: OPENED_MODEL,
      label: openedModel.name,
      buildModel: () => openedModel.trained,
    })
  return options
}

export function WriteCard({ run }: { run: ShownRun | null }) {
  const { beginning: typedPrompt, text, isWriting, selectedModel } = useWriting()
  const options = useModelOptions(run)
  const selectedOption = options.find(({ value }) => value === selectedModel) ?? options.at(0)
  if (!selectedOption)
    return (
      <Group gap="8px 14px">
        {run?.phase === 'replay' && <p className="dim">{words.replayed}</p>}
        <OpenModelButton />
      </Group>
    )
  const prompt = typedPrompt ?? (run?.config.dataset === 'own-texts' ? '' : words.example)
  const start = () => void startWriting(selectedOption.buildModel(), prompt)
  return (
    <Card title={words.write} help={words.writeHelp} gap={8}>
      <Textarea
        size="sm"
        aria-label={words.beginning}
        autosize
        minRows={1}
        maxRows={6}
        value={prompt}
        onChange={(event) => updateWriting({ beginning: event.currentTarget.value })}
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
        {(options.length > 1 || selectedOption.value === OPENED_MODEL) && (
          <NativeSelect
            aria-label={words.model}
            value={selectedOption.value}
            onChange={(event) => updateWriting({ selectedModel: event.currentTarget.value })}
            data={options.map(({ value, label }) => ({ value, label }))}
          />
        )}
        <OpenModelButton />
        <TemperatureSlider />
      </Group>
      {text && (
        // Screen readers hear when the text is complete, instead of every word while others still
        // come.
        <section className="written" dir="auto" aria-label={words.written} aria-busy={isWriting}>
          <span className="dim">{text.beginning}</span>
          {text.continuation}
        </section>
      )}
      <p className="visually-hidden" role="status">
        {isWriting ? words.isWriting : text && words.done(text.continuation.length)}
      </p>
    </Card>
  )
}

function TemperatureSlider() {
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
        onChange={(temperature) => updateWriting({ temperature })}
        thumbLabel={words.temperature}
        thumbValueText={temperature.toFixed(1)}
      />
      <HelpMark label={words.temperature} help={words.temperatureHelp} />
    </div>
  )
}
