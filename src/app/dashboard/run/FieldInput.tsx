/*
 * Renders one setting of the run form as a switch, a select, a text input or a code editor,
 * according to its kind. A setting is identified by its path, such as 'algorithm.id'.
 */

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
  describeRange,
  getDataNouns,
  getProgressUnit,
  isImported,
  modalities,
  type RunConfig,
  settingDefinitions,
  usesCompressor,
} from '../../../engine/index.ts'
import {
  type FieldSpec,
  formatFieldAdvice,
  formatFieldNote,
  resolveDraftConfig,
} from '../../../library/index.ts'
import {
  getFieldLabel,
  getFieldUnit,
  getOptionLabel,
  getShortOptionLabel,
} from '../../base/texts/labels.ts'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { LazySelect } from '../../base/widgets/LazySelect.tsx'
import { setField } from '../../lab/page-actions.ts'
import {
  algorithmChoices,
  describeAlgorithmPurpose,
  matchesAlgorithmSearch,
} from '../../lab/run/algorithm-choices.ts'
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
  /** why the value is invalid */
  issue?: string
}

/** These selects take half a line, so that the main settings are visible together. */
const NARROW_CHOICE_PATHS = new Set(['dataset', 'compressor.id', 'valueBits', 'topology'])

/**
 * Returns the compressor's name as a prefix for the options of `valueBits`. Among the basic
 * settings, `valueBits` is the only one for compression, so an active compressor would otherwise go
 * unnoticed.
 */
const getCompressorPrefix = (config: RunConfig) =>
  usesCompressor(config) && config.compressor.id !== 'identity'
    ? `${getShortOptionLabel(config.compressor.id)}, `
    : ''

/** One field of a run, with its label, its help and an error if the value is invalid. */
export const FieldInput = memo(function FieldInput({ field, value, issue }: Props) {
  const { path } = field
  const dataset = useLab(({ draft }) => draft.dataset)
  const stepOrRound = useLab(({ draft }) => getProgressUnit({ clients: Number(draft.clients) }))
  const compressorPrefix = useLab(({ draft }) =>
    path === 'valueBits' ? getCompressorPrefix(resolveDraftConfig(draft)) : '',
  )
  const { help } = field
  const label = getFieldLabel(path)
  const rangeText = field.kind === 'number' ? describeRange(field) : ''
  const error = issue && formatFieldAdvice(path, issue)
  const note = error ? null : formatFieldNote(path, value)
  const genericUnit = getFieldUnit(path, stepOrRound) ?? ''
  // A unit of "images" becomes the data set's own word for its examples.
  const unitText =
    genericUnit === modalities.images.nouns.examples ? getDataNouns(dataset).examples : genericUnit
  const unit = path === 'alpha' ? <EffectiveClasses /> : unitText
  const helpMark = (
    <HelpMark label={label} help={rangeText ? `${help}. ${rangeText}.` : `${help}.`} />
  )
  const originNote = <FieldOrigin field={field} />
  const selectProps = {
    name: path,
    label,
    value: String(value),
    error,
    onChange: (option: string | null) => option !== null && setField(path, option),
  }
  if (path === 'layers' && !issue && isImported({ model: 'own-layers', layers: String(value) }))
    return <Slot name="importedModel" slotProps={{ layers: String(value) }} />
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
          {helpMark}
          {originNote}
        </div>
      )
    case 'choice':
    case 'variant':
      return (
        <div
          className={
            !issue && !compressorPrefix && NARROW_CHOICE_PATHS.has(path) ? 'field' : 'field wide'
          }
        >
          {helpMark}
          {path === 'algorithm.id' ? (
            <AlgorithmSelect {...selectProps} />
          ) : (
            <LazySelect
              {...selectProps}
              maxDropdownHeight={320}
              comboboxProps={{ width: 290, position: 'bottom-start' }}
              data={field.options.map((option) => ({
                value: option,
                label: compressorPrefix + getOptionLabel(option, field.path),
              }))}
            />
          )}
          {originNote}
        </div>
      )
    /** The text of an update rule that the user writes. */
    case 'lines':
      return (
        <div className="field wide">
          {helpMark}
          <RuleEditor label={label} text={String(value)} />
        </div>
      )
    case 'number':
    case 'text':
    case 'names':
      return (
        <div className={issue || note || field.kind !== 'number' ? 'field wide' : 'field'}>
          {helpMark}
          <TextInput
            name={path}
            label={label}
            inputMode={chooseInputMode(field)}
            autoComplete="off"
            list={settingDefinitions[path]?.suggestions && `${path}-suggestions`}
            value={String(value)}
            rightSection={
              unit && (
                <Box component="span" className="dim small" pr={10}>
                  {unit}
                </Box>
              )
            }
            rightSectionWidth={chooseUnitWidth(path, unitText)}
            rightSectionPointerEvents="none"
            error={error}
            onChange={(event) => setField(path, event.currentTarget.value)}
          />
          {settingDefinitions[path]?.suggestions && (
            <datalist id={`${path}-suggestions`}>
              {settingDefinitions[path].suggestions.map((suggestion) => (
                <option key={suggestion} value={suggestion} />
              ))}
            </datalist>
          )}
          {note && (
            <Box component="p" fz="xs" mt={4} c="var(--warn)" role="status">
              {note}
            </Box>
          )}
          {originNote}
        </div>
      )
    default:
      field satisfies never
      return null
  }
})

function chooseInputMode(field: FieldSpec) {
  if (field.kind !== 'number') return 'text'
  return field.integer ? 'numeric' : 'decimal'
}

/**
 * Returns the width in pixels of the unit inside an input. The Dirichlet alpha needs more room,
 * because it shows the resulting number of classes per worker there.
 */
function chooseUnitWidth(path: string, unitText: string): number | undefined {
  if (path === 'alpha') return 84
  return unitText ? 56 : undefined
}

/** A searchable select of the algorithms, in groups, each with a line about its purpose. */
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
      filter={filterAlgorithms}
      nothingFoundMessage={runTexts.algorithms.none}
      renderOption={({ option, checked }) => <AlgorithmOption {...option} checked={checked} />}
      // Select the text, so that typing replaces the name of the chosen algorithm.
      onClick={(event) => event.currentTarget.select()}
      onFocus={(event) => event.currentTarget.select()}
    />
  )
}

function AlgorithmOption({ value, label, checked }: ComboboxItem & { checked?: boolean }) {
  return (
    <span className="algorithm-option">
      <strong>{label}</strong>
      {checked && <CheckIcon size={13} />}
      <span className="dim">{describeAlgorithmPurpose(value)}</span>
    </span>
  )
}

const filterAlgorithms: OptionsFilter = ({ options, search }) =>
  (options as ComboboxParsedItemGroup[]).flatMap(({ group, items }) => {
    const matchingItems = items.filter((item) =>
      matchesAlgorithmSearch((item as ComboboxItem).value, String(group), search.trim()),
    )
    return matchingItems.length > 0 ? [{ group, items: matchingItems }] : []
  })
