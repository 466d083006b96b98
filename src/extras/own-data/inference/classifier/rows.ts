/*
 * The page for the model of a table: a form with a field for each column, whose answer follows what
 * is typed.
 */

import { type ColumnLayout, getErrorMessage } from '../../../../engine/index.ts'
import {
  formatPrediction,
  parseFormRow,
  predictTableRows,
  type TableModel,
} from '../../tables/findings.ts'
import { addRows, find } from './images.ts'

/** A screen reader should not speak after every digit. */
const PAUSE_MS = 300
/** A number that is more deviations from the mean is rather a slip, or has another unit. */
const FAR = 6

/** Without separators of thousands, so that it can be typed as it is shown. */
const plain = (value: number) => String(Number(value.toPrecision(3)))

export function answerRows(trained: TableModel): void {
  const { layout, classNames } = trained
  const { label } = layout
  const [form, message] = [find<HTMLFormElement>('#table form'), find('#table [role=status]')]
  document.title = `Predict ${label.name}`
  find('#table h1 bdi').textContent = label.name
  find('#learned').textContent = layout.rows.toLocaleString('en-US')
  const fields = layout.columns.map(addField)
  const showProbabilities = addRows(
    label.kind === 'category' ? classNames : [],
    find('#table .answers'),
  )
  find('#table').hidden = false

  let [asked, timer] = [0, 0]
  const answer = async () => {
    const own = ++asked
    const { row, problems } = parseFormRow(
      layout,
      new Map(fields.map(({ column, control }) => [column.name, control.value])),
    )
    for (const [i, { column, control, remark }] of fields.entries()) {
      const cell = row.columns[i]
      const isFar =
        column.kind === 'number' &&
        cell.kind === 'number' &&
        Math.abs(cell.values[0] - column.mean) > FAR * column.deviation
      control.setAttribute('aria-invalid', String(problems.has(column.name)))
      remark.textContent =
        problems.get(column.name) ??
        (isFar ? `This is far from the mean, ${plain(column.mean)}. Is the unit right?` : '')
    }
    find('#table .answers').style.visibility = problems.size > 0 ? 'hidden' : ''
    if (problems.size > 0) {
      message.textContent = `Correct ${[...problems.keys()].join(', ')} to get an answer.`
      return
    }
    const [found] = await predictTableRows(trained, row)
    if (own !== asked) return
    const known = fields.filter(({ control }) => control.value.trim() !== '').length
    find('#known').textContent =
      `From ${known} of ${fields.length} fields. Empty ones count as unknown.`
    if ('number' in found) {
      message.textContent = `About ${formatPrediction(found.number, layout)}`
      return
    }
    const { probabilities } = found
    const likeliest = [...classNames.keys()].sort((a, b) => probabilities[b] - probabilities[a])
    showProbabilities(probabilities, likeliest)
    message.textContent = `Most likely: ${classNames[likeliest[0]]} (${Math.round(100 * probabilities[likeliest[0]])} %)`
  }
  const answerAfter = (ms: number) => {
    clearTimeout(timer)
    timer = window.setTimeout(() => {
      answer().catch((error: unknown) => {
        message.textContent = `There is no answer: ${getErrorMessage(error)}`
      })
    }, ms)
  }
  form.oninput = () => answerAfter(PAUSE_MS)
  // Fields are emptied only after this event.
  form.onreset = () => answerAfter(0)
  form.onsubmit = (event) => {
    event.preventDefault()
    answerAfter(0)
  }
  answerAfter(0)
}

function addField(column: ColumnLayout, position: number) {
  const [field, label, remark] = [
    document.createElement('div'),
    document.createElement('label'),
    document.createElement('small'),
  ]
  const control = controlFor(column)
  control.id = `field-${position}`
  remark.id = `remark-${position}`
  control.setAttribute('aria-describedby', remark.id)
  Object.assign(label, { htmlFor: control.id, dir: 'auto', textContent: column.name })
  field.append(label, control, remark)
  find('.fields').append(field)
  return { column, control, remark }
}

function controlFor(column: ColumnLayout): HTMLInputElement | HTMLSelectElement {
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
  // The keys for decimals on an iPhone have no minus sign.
  const inputMode = column.mean > 2 * column.deviation ? 'decimal' : 'text'
  return Object.assign(input, {
    type: 'text',
    inputMode,
    placeholder: `mean ${plain(column.mean)}`,
  })
}
