import './choice.css'
import { useId } from 'react'

interface Props<Value extends string> {
  /** what is chosen, for screen readers */
  label: string
  /** the label of each value */
  options: Readonly<Record<NoInfer<Value>, string>>
  /** null: none of them */
  value: Value | null
  onChange(value: NoInfer<Value>): void
}

/**
 * A row of radio buttons. It looks like Mantine's SegmentedControl, which is avoided because it
 * forces several layouts of the whole page to position its indicator.
 */
export function Choice<Value extends string>({ label, options, value, onChange }: Props<Value>) {
  const name = useId()
  return (
    <div className="choice" role="radiogroup" aria-label={label}>
      {(Object.keys(options) as Value[]).map((option) => (
        <label key={option}>
          <input
            type="radio"
            name={name}
            checked={option === value}
            onChange={() => onChange(option)}
          />
          {options[option]}
        </label>
      ))}
    </div>
  )
}
