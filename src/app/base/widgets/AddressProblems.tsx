import type { ConfigIssue } from '../../../engine/index.ts'
import { pageTexts } from '../texts/page.ts'

/** Lists the parts of the page's URL that were ignored, each with the reason. */
export function AddressProblems({
  problems,
  onDismiss,
}: {
  problems: readonly ConfigIssue[]
  onDismiss?(): void
}) {
  if (problems.length === 0) return null
  return (
    <div className="problem" role="alert">
      <strong>{pageTexts.badAddress}</strong>
      <ul>
        {problems.map(({ field, message }) => (
          <li key={field + message}>
            <strong>{field}</strong>: {message}
          </li>
        ))}
      </ul>
      {onDismiss && (
        <button type="button" className="plain" onClick={onDismiss}>
          {pageTexts.dismiss}
        </button>
      )}
    </div>
  )
}
