/*
 * The table part of the exported classifier page (classifier.html): a form with a field for each
 * column, whose prediction is updated while the user types.
 */

import { type ColumnLayout, getErrorMessage } from '../../../../engine/index.ts'
import { formatPrediction, predictTableRows, type TableModel } from '../../tables/findings.ts'
import { parseFormRow } from '../../tables/form-row.ts'
import { addProbabilityBars, findElement } from './images.ts'

/** Predictions are debounced, so that a screen reader does not speak after every digit. */
const DEBOUNCE_MS = 300
/**
 * A number further from the mean, in standard deviations, is probably a typo or in another unit.
 */
const MAX_PLAUSIBLE_DEVIATIONS = 6

/** Formats a number without thousands separators, so that it can be typed as it is shown. */
const formatPlainNumber = (value: number) => String(Number(value.toPrecision(3)))

export function setUpTablePage(trainedModel: TableModel): void {
  const { layout, classNames } = trainedModel
  const { label } = layout
  const [form, message] = [
    findElement<HTMLFormElement>('#table form'),
    findElement('#table [role=status]'),
  ]
  document.title = `Predict ${label.name}`
  findElement('#table h1 bdi').textContent = label.name
  findElement('#learned').textContent = layout.rows.toLocaleString('en-US')
  const fields = layout.columns.map(addField)
  const showProbabilities = addProbabilityBars(
    label.kind === 'category' ? classNames : [],
    findElement('#table .answers'),
  )
  findElement('#table').hidden = false

  let latestRequestNumber = 0
  let timer = 0
  const updatePrediction = async () => {
    const requestNumber = ++latestRequestNumber
    const { row, problems } = parseFormRow(
      layout,
      new Map(fields.map(({ column, control }) => [column.name, control.value])),
    )
    for (const [i, { column, control, remark }] of fields.entries()) {
      const cell = row.columns[i]
      const isFarFromMean =
        column.kind === 'number' &&
        cell.kind === 'number' &&
        Math.abs(cell.values[0] - column.mean) > MAX_PLAUSIBLE_DEVIATIONS * column.deviation
      control.setAttribute('aria-invalid', String(problems.has(column.name)))
      remark.textContent =
        problems.get(column.name) ??
        (isFarFromMean
          ? `This is far from the mean, ${formatPlainNumber(column.mean)}. Is the unit right?`
          : '')
    }
    findElement('#table .answers').style.visibility = problems.size > 0 ? 'hidden' : ''
    if (problems.size > 0) {
      message.textContent = `Correct ${[...problems.keys()].join(', ')} to get an answer.`
      return
    }
    const [prediction] = await predictTableRows(trainedModel, row)
    if (requestNumber !== latestRequestNumber) return
    const filledCount = fields.filter(({ control }) => control.value.trim() !== '').length
    findElement('#known').textContent =
      `From ${filledCount} of ${fields.length} fields. Empty ones count as unknown.`
    if ('number' in prediction) {
      message.textContent = `About ${formatPrediction(prediction.number, layout)}`
      return
    }
    const { probabilities } = prediction
    const classesByProbability = [...classNames.keys()].sort(
      (a, b) => probabilities[b] - probabilities[a],
    )
    showProbabilities(probabilities, classesByProbability)
    message.textContent = `Most likely: ${classNames[classesByProbability[0]]} (${Math.round(100 * probabilities[classesByProbability[0]])} %)`
  }
  const schedulePrediction = (delayMs: number) => {
    clearTimeout(timer)
    timer = window.setTimeout(() => {
      updatePrediction().catch((error: unknown) => {
        message.textContent = `There is no answer: ${getErrorMessage(error)}`
      })
    }, delayMs)
  }
  form.oninput = () => schedulePrediction(DEBOUNCE_MS)
  // The timer is needed, because the fields are emptied only after this event.
  form.onreset = () => schedulePrediction(0)
  form.onsubmit = (event) => {
    event.preventDefault()
    schedulePrediction(0)
  }
  schedulePrediction(0)
}

function addField(column: ColumnLayout, position: number) {
  const [field, label, remark] = [
    document.createElement('div'),
    document.createElement('label'),
    document.createElement('small'),
  ]
  const control = createControl(column)
  control.id = `field-${position}`
  remark.id = `remark-${position}`
  control.setAttribute('aria-describedby', remark.id)
  Object.assign(label, { htmlFor: control.id, dir: 'auto', textContent: column.name })
  field.append(label, control, remark)
  findElement('.fields').append(field)
  return { column, control, remark }
}

function createControl(column: ColumnLayout): HTMLInputElement | HTMLSelectElement {
  if (column.kind === 'category') {
    const select = document.createElement('select')
    select.append(
      new Option('(unknown)', ''),
      ...column.categories.map((name) => new Option(name, name)),
    )
    return select
  }
  const input = document.createElement('input')
  if (column.kind === 'date') return Object.assign(input, { type: 'date' })
  // The decimal keypad of an iPhone has no minus sign, so it is used only if negative values are
  // unlikely.
  const inputMode = column.mean > 2 * column.deviation ? 'decimal' : 'text'
  return Object.assign(input, {
    type: 'text',
    inputMode,
    placeholder: `mean ${formatPlainNumber(column.mean)}`,
  })
}
