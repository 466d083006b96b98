import './part.css'
import type { ReactNode } from 'react'
import { ErrorBoundary, type FallbackProps } from 'react-error-boundary'
import { pageTexts as page } from '../texts/page.ts'
import { CopyButton } from './CopyButton.tsx'

const words = page.failedPart

export interface WayOn {
  label: string
  go(): void
}

interface Props {
  /** the part's heading or the label of its tab */
  name: string
  /** When one of these changes, the part shows something else and is drawn again after an error. */
  shows?: unknown[]
  /** another way out of the error, besides trying again */
  way?: WayOn
  /** wraps the error message in elements that are valid in the part's place, such as a table row */
  wrap?(problem: ReactNode): ReactNode
  children: ReactNode
}

/**
 * A part of a page. If it cannot be drawn, it shows the error and ways out of it, while the rest of
 * the page stays.
 */
export function Part({ name, shows, way, wrap = (problem) => problem, children }: Props) {
  return (
    <ErrorBoundary
      resetKeys={shows}
      fallbackRender={(failure) => wrap(<Failed {...failure} name={name} way={way} />)}
    >
      {children}
    </ErrorBoundary>
  )
}

/**
 * An error message with ways out. Its buttons do not use Mantine, which may be missing when the
 * whole page has failed.
 */
export function Failed({
  error,
  resetErrorBoundary,
  name,
  way,
}: FallbackProps & Pick<Props, 'name' | 'way'>) {
  const { message, stack } = error instanceof Error ? error : new Error(String(error))
  // The query and the fragment are left out, because they may contain a room's secret.
  const details = [
    name,
    location.origin + location.pathname,
    navigator.userAgent,
    message,
    stack,
  ].join('\n')
  return (
    <div className="problem failed-part" role="alert">
      <strong>{words.title(name)}</strong>
      <p>{message}</p>
      <p className="ways-on">
        <button type="button" className="plain" onClick={() => resetErrorBoundary()}>
          {words.again}
        </button>
        {way && (
          <button type="button" className="plain" onClick={way.go}>
            {way.label}
          </button>
        )}
        <button type="button" className="plain" onClick={() => location.reload()}>
          {words.reload}
        </button>
        <CopyButton value={details}>
          {({ copied, copy }) => (
            <button type="button" className="plain" onClick={copy}>
              {copied ? words.copied : words.copy}
            </button>
          )}
        </CopyButton>
      </p>
    </div>
  )
}
