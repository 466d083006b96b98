import type { ReactNode } from 'react'

/** A button that leads from the start page to another part of the lab. */
export function StartPageButton({
  icon,
  text,
  onClick,
}: {
  icon: ReactNode
  text: string
  onClick(): void
}) {
  return (
    <button type="button" onClick={onClick}>
      {icon}
      {text}
    </button>
  )
}
