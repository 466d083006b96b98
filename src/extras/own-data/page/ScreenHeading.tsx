import { Group } from '@mantine/core'
import { LockIcon } from 'lucide-react'

/**
 * The heading of a screen for the user's own data: its title, its purpose, and the promise that the
 * data stays in the tab.
 */
export function ScreenHeading({
  words,
}: {
  words: { title: string; summary: string; private: string }
}) {
  return (
    <Group className="wide" gap="2px 14px" align="baseline">
      <h2 style={{ fontSize: 17 }}>{words.title}</h2>
      <p>{words.summary}</p>
      <Group component="p" c="var(--good)" gap={5} wrap="nowrap">
        <LockIcon size={14} /> {words.private}
      </Group>
    </Group>
  )
}
