import './choice.css'
import { useId } from 'react'

interface Props<Value extends string> {
  /** what is chosen, for screen readers */
  label: string
  /** the values, with what is written on them */
  options: Readonly<Record<NoInfer<Value>, string>>
  /** null: none of them */
  value: Value | null
  onChange(value: NoInfer<Value>): void
}

/**
 * One of a few values, which stand side by side. It looks like Mantine's SegmentedControl, which
 * makes the browser lay out the whole page several times until it has placed its mark.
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
