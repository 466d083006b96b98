import { type ReactNode, useId } from 'react'

interface DescribedChoiceProps<Value extends string> {
  label: string
  options: { value: Value; title: string; detail?: string; figures?: ReactNode }[]
  value: Value
  onChange(value: Value): void
}

/** A group of radio buttons, each with a title, a description and optional figures. */
export function DescribedChoice<Value extends string>({
  label,
  options,
  value,
  onChange,
}: DescribedChoiceProps<Value>) {
  const name = useId()
  return (
    <div className="described-choice" role="radiogroup" aria-label={label}>
      {options.map((option) => (
        <label key={option.value}>
          <input
            type="radio"
            name={name}
            checked={option.value === value}
            onChange={() => onChange(option.value)}
          />
          <strong>{option.title}</strong> {option.figures}{' '}
          <span className="described-detail">{option.detail}</span>
        </label>
      ))}
    </div>
  )
}
