import './card.css'
import { Group } from '@mantine/core'
import type { ReactNode } from 'react'
import { HelpMark } from './HelpMark.tsx'

interface Props {
  title: string
  /** unit or a short fact after the title */
  unit?: ReactNode
  /** what the area shows; appears at a mark after the title */
  help?: string
  /** shown to the right of the title */
  legend?: ReactNode
  /** distance between the parts inside, in pixels */
  gap?: number
  className?: string
  /** a message that replaces the children when there is nothing to show */
  empty?: string | false
  children?: ReactNode
}

/** A titled area of the dashboard. */
export function Card({ title, unit, help, legend, gap, className = '', empty, children }: Props) {
  return (
    <section className={`card ${className}`} aria-label={title} style={{ gap }}>
      <header>
        <Group gap={4} wrap="nowrap" miw={0}>
          <h2>
            {title}
            {unit && <span className="unit dim small"> {unit}</span>}
          </h2>
          {help && <HelpMark label={title} help={help} />}
        </Group>
        {legend}
      </header>
      {empty ? <p className="empty">{empty}</p> : children}
    </section>
  )
}
