/*
 * An error boundary for one section of a page, and the message that replaces a section that has
 * crashed.
 */

import './part.css'
import type { ReactNode } from 'react'
import { ErrorBoundary, type FallbackProps } from 'react-error-boundary'
import { pageTexts } from '../texts/page.ts'
import { CopyButton } from './CopyButton.tsx'

const errorTexts = pageTexts.failedPart

export interface RecoveryAction {
  label: string
  onClick(): void
}

interface Props {
  /** the section's heading, or the label of its tab */
  name: string
  /** a failed section is rendered again when one of these values changes */
  resetKeys?: unknown[]
  /** an additional button in the error message */
  recovery?: RecoveryAction
  /**
   * wraps the error message in elements that are valid in the section's place, such as a table row
   */
  wrapError?(errorMessage: ReactNode): ReactNode
  children: ReactNode
}

/** Shows an error message if its children fail to render, while the rest of the page stays. */
export function SectionBoundary({
  name,
  resetKeys,
  recovery,
  wrapError = (errorMessage) => errorMessage,
  children,
}: Props) {
  return (
    <ErrorBoundary
      resetKeys={resetKeys}
      fallbackRender={(fallbackProps) =>
        wrapError(<SectionError {...fallbackProps} name={name} recovery={recovery} />)
      }
    >
      {children}
    </ErrorBoundary>
  )
}

/**
 * An error message with buttons to recover. They do not use Mantine, which may be missing when the
 * whole page has failed.
 */
export function SectionError({
  error,
  resetErrorBoundary,
  name,
  recovery,
}: FallbackProps & Pick<Props, 'name' | 'recovery'>) {
  const { message, stack } = error instanceof Error ? error : new Error(String(error))
  // The query and the fragment are left out, because they may contain a room's secret.
  const errorReport = [
    name,
    location.origin + location.pathname,
    navigator.userAgent,
    message,
    stack,
  ].join('\n')
  return (
    <div className="problem failed-part" role="alert">
      <strong>{errorTexts.title(name)}</strong>
      <p>{message}</p>
      <p className="ways-on">
        <button type="button" className="plain" onClick={() => resetErrorBoundary()}>
          {errorTexts.again}
        </button>
        {recovery && (
          <button type="button" className="plain" onClick={recovery.onClick}>
            {recovery.label}
          </button>
        )}
        <button type="button" className="plain" onClick={() => location.reload()}>
          {errorTexts.reload}
        </button>
        <CopyButton value={errorReport}>
          {({ copied, copy }) => (
            <button type="button" className="plain" onClick={copy}>
              {copied ? errorTexts.copied : errorTexts.copy}
            </button>
          )}
        </CopyButton>
      </p>
    </div>
  )
}
