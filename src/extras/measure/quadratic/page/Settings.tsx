import '../../../../app/dashboard/run/form.css'
import { Button, Checkbox, Slider, Stack, TextInput } from '@mantine/core'
import { Choice, Marker } from '../../../../app/api/widgets.ts'
import { type ConfigIssue, extractAdvice, readNumber } from '../../../../engine/index.ts'
import {
  defaultTexts,
  type Experiment,
  type ExperimentText,
  experimentNote,
  quadraticMethodIds,
  quadraticMethods,
} from '../experiment.ts'
import type { QuadraticPreset } from '../problem.ts'
import { texts } from './texts.ts'

interface Props {
  typed: ExperimentText
  preset: QuadraticPreset
  issues: ConfigIssue[]
  onChange(texts: ExperimentText): void
}

/** The controls of the experiment, which take effect at once. */
export function Settings({ typed, preset, issues, onChange }: Props) {
  const filled = { ...defaultTexts(preset), ...typed }
  const issueOf = (field: keyof Experiment) => {
    const issue = issues.find((issue) => issue.field === field)
    return issue && extractAdvice(issue.message)
  }
  const change = (field: keyof Experiment, text: string) => onChange({ ...typed, [field]: text })
  const text = (field: 'k' | 'beta' | 'learningRate' | 'steps' | 'seed', description?: string) => (
    <TextInput
      name={field}
      label={texts.fields[field]}
      description={(issueOf(field) ? null : experimentNote(field, filled[field])) ?? description}
      inputMode={field === 'steps' || field === 'seed' ? 'numeric' : 'text'}
      autoComplete="off"
      value={filled[field]}
      error={issueOf(field)}
      onChange={(event) => change(field, event.currentTarget.value)}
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
            onChange({ ...typed, preset: value, k: undefined, steps: undefined })
          }
        />
        <p className="dim small">{texts.presetHelp[preset]}</p>
      </fieldset>
      <fieldset>
        <legend className="caption">{texts.methods}</legend>
        <MethodChoice
          text={filled.methods}
          issue={issueOf('methods')}
          onChange={(methods) => change('methods', methods)}
        />
      </fieldset>
      <fieldset>
        <legend className="caption">{texts.settings}</legend>
        <Stack gap={12}>
          {text('k', texts.kHelp)}
          <div>
            {text('beta')}
            <Slider
              min={0}
              max={0.99}
              m="8px 4px 0"
              step={0.01}
              value={numberOr(filled.beta, 0.9)}
              onChange={(value) => change('beta', String(Number(value.toFixed(2))))}
              thumbLabel={texts.fields.beta}
            />
          </div>
          <div>
            {text('learningRate')}
            <Slider
              min={-4}
              max={-1}
              m="8px 4px 0"
              step={0.05}
              value={Math.log10(numberOr(filled.learningRate, 0.005))}
              onChange={(power) =>
                change('learningRate', String(Number((10 ** power).toPrecision(2))))
              }
              thumbLabel={texts.fields.learningRate}
              thumbProps={{ 'aria-valuetext': filled.learningRate }}
            />
          </div>
          {text('steps')}
          {preset === 'large' && text('seed')}
        </Stack>
      </fieldset>
      <Button variant="default" onClick={() => onChange({ preset })}>
        {texts.reset}
      </Button>
    </form>
  )
}

/** The number in a field for its slider, or `otherwise` while the field has none. */
function numberOr(text: string, otherwise: number): number {
  const { value } = readNumber(text)
  return value !== null && value > 0 ? value : otherwise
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
  const chosen = text.split(',').map((part) => part.trim())
  return (
    <Checkbox.Group
      aria-label={texts.methods}
      value={chosen}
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
