import {
  Box,
  type ComboboxItem,
  type ComboboxParsedItemGroup,
  type OptionsFilter,
  type SelectProps,
  Switch,
  TextInput,
} from '@mantine/core'
import {
  countedIn,
  describeRange,
  isCompressed,
  isImported,
  modalities,
  nounsOf,
  type RunConfig,
  settings,
} from '../../../engine/index.ts'
import {
  type FieldSpec,
  fieldAdvice,
  fieldNote,
  resolveDraftConfig,
} from '../../../library/index.ts'
import { fieldLabel, fieldUnit, optionLabel, shortLabel } from '../../base/texts/labels.ts'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { LazySelect } from '../../base/widgets/LazySelect.tsx'
import { setField } from '../../lab/page-actions.ts'
import { algorithmChoices, describePurpose, isFound } from '../../lab/run/algorithm-choices.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { Slot } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'
import { RuleEditor } from '../update-rule/RuleEditor.tsx'
import { EffectiveClasses } from './EffectiveClasses.tsx'
import { FieldOrigin } from './Origins.tsx'
import './algorithm-select.css'
import { CheckIcon } from 'lucide-react'
import { memo } from 'react'

interface Props {
  field: FieldSpec
  value: string | boolean
  issue?: string
}

/** These share a line, so that the main settings are in sight together. */
const narrowChoices = new Set(['dataset', 'compressor.id', 'valueBits', 'topology'])

/**
 * The form's one control for compression also names the compressor, which is among the advanced
 * settings.
 */
const sparsifierIn = (run: RunConfig) =>
  isCompressed(run) && run.compressor.id !== 'identity' ? `${shortLabel(run.compressor.id)}, ` : ''

/** One field of a run, with its label, its help and an error if the value is invalid. */
export const FieldInput = memo(function FieldInput({ field, value, issue }: Props) {
  const { path } = field
  const dataset = useLab(({ draft }) => draft.dataset)
  const counted = useLab(({ draft }) => countedIn({ clients: Number(draft.clients) }))
  const sparsifier = useLab(({ draft }) =>
    path === 'valueBits' ? sparsifierIn(resolveDraftConfig(draft)) : '',
  )
  const { help } = field
  const label = fieldLabel(path)
  const range = field.kind === 'number' ? describeRange(field) : ''
  const error = issue && fieldAdvice(path, issue)
  const note = error ? null : fieldNote(path, value)
  const counts = fieldUnit(path, counted) ?? ''
  const noun = counts === modalities.images.nouns.examples ? nounsOf(dataset).examples : counts
  const unit = path === 'alpha' ? <EffectiveClasses /> : noun
  const mark = <HelpMark label={label} help={range ? `${help}. ${range}.` : `${help}.`} />
  const origin = <FieldOrigin field={field} />
  const choice = {
    name: path,
    label,
    value: String(value),
    error,
    onChange: (option: string | null) => option !== null && setField(path, option),
  }
  if (path === 'layers' && !issue && isImported({ model: 'own-layers', layers: String(value) }))
    return <Slot name="importedModel" given={{ layers: String(value) }} />
  switch (field.kind) {
    case 'switch':
      return (
        <div className="field wide row">
          <Switch
            size="sm"
            name={path}
            label={label}
            checked={value === true}
            error={error}
            onChange={(event) => setField(path, event.currentTarget.checked)}
          />
          {mark}
          {origin}
        </div>
      )
    case 'choice':
    case 'variant':
      return (
        <div className={!issue && !sparsifier && narrowChoices.has(path) ? 'field' : 'field wide'}>
          {mark}
          {path === 'algorithm.id' ? (
            <AlgorithmSelect {...choice} />
          ) : (
            <LazySelect
              {...choice}
              maxDropdownHeight={320}
              comboboxProps={{ width: 290, position: 'bottom-start' }}
              data={field.options.map((option) => ({
                value: option,
                label: sparsifier + optionLabel(option, field.path),
              }))}
            />
          )}
          {origin}
        </div>
      )
    case 'lines':
      return (
        <div className="field wide">
          {mark}
          <RuleEditor label={label} text={String(value)} />
        </div>
      )
    case 'number':
    case 'text':
    case 'names':
      return (
        <div className={issue || note || field.kind !== 'number' ? 'field wide' : 'field'}>
          {mark}
          <TextInput
            name={path}
            label={label}
            inputMode={field.kind !== 'number' ? 'text' : field.integer ? 'numeric' : 'decimal'}
            autoComplete="off"
            list={settings[path]?.suggestions && `${path}-suggestions`}
            value={String(value)}
            rightSection={
              unit && (
                <Box component="span" className="dim small" pr={10}>
                  {unit}
                </Box>
              )
            }
            rightSectionWidth={path === 'alpha' ? 84 : noun ? 56 : undefined}
            rightSectionPointerEvents="none"
            error={error}
            onChange={(event) => setField(path, event.currentTarget.value)}
          />
          {settings[path]?.suggestions && (
            <datalist id={`${path}-suggestions`}>
              {settings[path].suggestions.map((one) => (
                <option key={one} value={one} />
              ))}
            </datalist>
          )}
          {note && (
            <Box component="p" fz="xs" mt={4} c="var(--warn)" role="status">
              {note}
            </Box>
          )}
          {origin}
        </div>
      )
    default:
      field satisfies never
      return null
  }
})

/**
 * The choice of an algorithm: in groups, with a line on what each is good for. Typing searches
 * them.
 */
function AlgorithmSelect(
  props: Pick<SelectProps, 'name' | 'label' | 'value' | 'error' | 'onChange'>,
) {
  return (
    <LazySelect
      {...props}
      searchable
      selectFirstOptionOnChange
      withScrollArea={false}
      classNames={{ options: 'algorithm-options' }}
      comboboxProps={{ width: 'min(360px, calc(100vw - 24px))', position: 'bottom-start' }}
      data={algorithmChoices}
      filter={findAlgorithms}
      nothingFoundMessage={runTexts.algorithms.none}
      renderOption={({ option, checked }) => <Option {...option} checked={checked} />}
      // What is typed then replaces the name of the chosen algorithm.
      onClick={(event) => event.currentTarget.select()}
      onFocus={(event) => event.currentTarget.select()}
    />
  )
}

function Option({ value, label, checked }: ComboboxItem & { checked?: boolean }) {
  return (
    <span className="algorithm-option">
      <strong>{label}</strong>
      {checked && <CheckIcon size={13} />}
      <span className="dim">{describePurpose(value)}</span>
    </span>
  )
}

const findAlgorithms: OptionsFilter = ({ options, search }) =>
  (options as ComboboxParsedItemGroup[]).flatMap(({ group, items }) => {
    const found = items.filter((item) =>
      isFound((item as ComboboxItem).value, String(group), search.trim()),
    )
    return found.length > 0 ? [{ group, items: found }] : []
  })
