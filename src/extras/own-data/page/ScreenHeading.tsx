import { Group } from '@mantine/core'
import { LockIcon } from 'lucide-react'

/**
 * The first line of a screen for people's own data: what it is for, and that the data stays with
 * them.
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
