import './storage.css'
import { Button, Group } from '@mantine/core'
import type { ReactNode } from 'react'
import { isRepeatedClick, logFailure } from '../past-runs/run-actions.ts'

interface RowProps {
  name: string
  facts?: string
  /** its buttons */
  children?: ReactNode
}

/** A row of a list with the class `stored-rows`. */
export function StoredRow({ name, facts, children }: RowProps) {
  return (
    <li>
      <span>
        <bdi>{name}</bdi> <span className="dim small">{facts}</span>
      </span>
      <Group gap={6} wrap="nowrap">
        {children}
      </Group>
    </li>
  )
}

interface ButtonProps {
  /** also names the row, for screen readers */
  label?: string
  onClick(): Promise<unknown>
  children: ReactNode
}

export function RowButton({ label, onClick, children }: ButtonProps) {
  return (
    <Button
      size="compact-xs"
      variant="default"
      aria-label={label}
      onClick={(event) => !isRepeatedClick(event) && logFailure(onClick())}
    >
      {children}
    </Button>
  )
}
