import { type ReactNode, useEffect, useState } from 'react'

const SHOW_COPIED_MS = 2_000

interface Props {
  /** the text to copy, or a function that builds it on click if that is expensive */
  value: string | (() => string)
  children(button: { copied: boolean; copy(): void }): ReactNode
}

/**
 * A copy button that also works on plain http, where phones in a classroom open the page. Mantine's
 * `CopyButton` copies nothing there.
 */
export function CopyButton({ value, children }: Props) {
  const [copied, setCopied] = useState(false)
  useEffect(() => {
    if (!copied) return
    const timer = setTimeout(() => setCopied(false), SHOW_COPIED_MS)
    return () => clearTimeout(timer)
  }, [copied])
  return children({
    copied,
    copy: () => void copyText(typeof value === 'string' ? value : value()).then(setCopied),
  })
}

/** Returns false if the browser refuses. */
async function copyText(text: string): Promise<boolean> {
  // Browsers offer `navigator.clipboard` only to secure pages.
  if (navigator.clipboard)
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => copyWithExecCommand(text),
    )
  return copyWithExecCommand(text)
}

/** Copies with `execCommand`, which is deprecated but works in all browsers, on plain http too. */
function copyWithExecCommand(text: string): boolean {
  const focusedElement = document.activeElement
  const area = document.createElement('textarea')
  area.value = text
  area.style.position = 'fixed'
  document.body.append(area)
  area.select()
  const copied = document.execCommand('copy')
  area.remove()
  if (focusedElement instanceof HTMLElement) focusedElement.focus()
  return copied
}
