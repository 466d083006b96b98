import './class-name.css'

/** Number of letters at the end that are always shown. */
const END = 5
/** Names up to this length are not split. */
const SHORT = 12

/**
 * The name of a class where there is little room. A long name is cut in the middle, because its end
 * often tells it from others: `Holiday pic… dogs`.
 */
export function ClassName({ name }: { name: string }) {
  const letters = [...name]
  const end = letters.length > SHORT ? letters.splice(-END).join('') : ''
  return (
    <span className="class-name" dir="auto" title={name}>
      <span>{letters.join('')}</span>
      {end && <span>{end}</span>}
    </span>
  )
}
