/*
 * The settings form of the quadratic experiment. It keeps each field as the text that was typed,
 * and changes take effect at once. The field `k` is the number of entries that top-k sparsification
 * keeps.
 */

import '../../../../app/dashboard/run/form.css'
import { Button, Checkbox, Slider, Stack, TextInput } from '@mantine/core'
import { Choice, Marker } from '../../../../app/api/widgets.ts'
import { type ConfigIssue, extractAdvice, readNumber } from '../../../../engine/index.ts'
import {
  type Experiment,
  type ExperimentText,
  explainAmbiguousNumber,
  getDefaultExperimentTexts,
  quadraticMethodIds,
  quadraticMethods,
} from '../experiment.ts'
import type { QuadraticPreset } from '../problem.ts'
import { texts } from './texts.ts'

interface Props {
  fieldTexts: ExperimentText
  preset: QuadraticPreset
  issues: ConfigIssue[]
  onChange(texts: ExperimentText): void
}

export function Settings({ fieldTexts, preset, issues, onChange }: Props) {
  const textsWithDefaults = { ...getDefaultExperimentTexts(preset), ...fieldTexts }
  const findFieldError = (field: keyof Experiment) => {
    const issue = issues.find((issue) => issue.field === field)
    return issue && extractAdvice(issue.message)
  }
  const setFieldText = (field: keyof Experiment, text: string) =>
    onChange({ ...fieldTexts, [field]: text })
  const renderTextField = (
    field: 'k' | 'beta' | 'learningRate' | 'steps' | 'seed',
    description?: string,
  ) => (
    <TextInput
      name={field}
      label={texts.fields[field]}
      description={
        (findFieldError(field) ? null : explainAmbiguousNumber(field, textsWithDefaults[field])) ??
        description
      }
      inputMode={field === 'steps' || field === 'seed' ? 'numeric' : 'text'}
      autoComplete="off"
      value={textsWithDefaults[field]}
      error={findFieldError(field)}
      onChange={(event) => setFieldText(field, event.currentTarget.value)}
    />
  )
  return (
    <form
      className="run-form"
      aria-label={texts.settings}
      onSubmit={(event) => event.preventDefault()}
    >
      <fieldset>
        <legend className="caption">{texts.fields.preset}</legend>
        <Choice
          label={texts.fields.preset}
          options={texts.presets}
          value={preset}
          // k and steps mean something else in another number of dimensions.
          onChange={(value) =>
            onChange({ ...fieldTexts, preset: value, k: undefined, steps: undefined })
          }
        />
        <p className="dim small">{texts.presetHelp[preset]}</p>
      </fieldset>
      <fieldset>
        <legend className="caption">{texts.methods}</legend>
        <MethodChoice
          text={textsWithDefaults.methods}
          issue={findFieldError('methods')}
          onChange={(methods) => setFieldText('methods', methods)}
        />
      </fieldset>
      <fieldset>
        <legend className="caption">{texts.settings}</legend>
        <Stack gap={12}>
          {renderTextField('k', texts.kHelp)}
          <div>
            {renderTextField('beta')}
            <Slider
              min={0}
              max={0.99}
              m="8px 4px 0"
              step={0.01}
              value={parseSliderValue(textsWithDefaults.beta, 0.9)}
              onChange={(value) => setFieldText('beta', String(Number(value.toFixed(2))))}
              thumbLabel={texts.fields.beta}
            />
          </div>
          <div>
            {renderTextField('learningRate')}
            {/* The slider is logarithmic: its value is the exponent of ten. */}
            <Slider
              min={-4}
              max={-1}
              m="8px 4px 0"
              step={0.05}
              value={Math.log10(parseSliderValue(textsWithDefaults.learningRate, 0.005))}
              onChange={(exponent) =>
                setFieldText('learningRate', String(Number((10 ** exponent).toPrecision(2))))
              }
              thumbLabel={texts.fields.learningRate}
              thumbProps={{ 'aria-valuetext': textsWithDefaults.learningRate }}
            />
          </div>
          {renderTextField('steps')}
          {preset === 'large' && renderTextField('seed')}
        </Stack>
      </fieldset>
      <Button variant="default" onClick={() => onChange({ preset })}>
        {texts.reset}
      </Button>
    </form>
  )
}

/** Returns a field's number for its slider, or `fallback` while the text is no positive number. */
function parseSliderValue(text: string, fallback: number): number {
  const { value } = readNumber(text)
  return value !== null && value > 0 ? value : fallback
}

function MethodChoice({
  text,
  issue,
  onChange,
}: {
  text: string
  issue?: string
  onChange(text: string): void
}) {
  const selectedIds = text.split(',').map((part) => part.trim())
  return (
    <Checkbox.Group
      aria-label={texts.methods}
      value={selectedIds}
      error={issue}
      onChange={(values) =>
        onChange(quadraticMethodIds.filter((id) => values.includes(id)).join(','))
      }
    >
      <Stack gap={8}>
        {quadraticMethodIds.map((id, rank) => (
          <Checkbox
            key={id}
            size="xs"
            value={id}
            label={
              <>
                <Marker rank={rank} />
                {quadraticMethods[id].title}
              </>
            }
          />
        ))}
      </Stack>
    </Checkbox.Group>
  )
}
