import './class-name.css'

/** Number of letters at the end that are always shown. */
const SUFFIX_LENGTH = 5
const MAX_UNSPLIT_LENGTH = 12

/**
 * The name of a class where there is little room. A long name is cut in the middle, because its end
 * often tells it from others: `Holiday pic… dogs`.
 */
export function ClassName({ name }: { name: string }) {
  const letters = [...name]
  const suffix = letters.length > MAX_UNSPLIT_LENGTH ? letters.splice(-SUFFIX_LENGTH).join('') : ''
  return (
    <span className="class-name" dir="auto" title={name}>
      <span>{letters.join('')}</span>
      {suffix && <span>{suffix}</span>}
    </span>
  )
}
