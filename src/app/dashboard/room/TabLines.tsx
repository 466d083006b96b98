/*
 * The heading of a tab or a worker, which the dashboard's list and the classroom screen share: one
 * line for who it is, and one for what it is doing.
 */

import './tab-lines.css'
import type { ReactNode } from 'react'
import { pageTexts } from '../../base/texts/page.ts'
import { Marker } from '../../base/widgets/Marker.tsx'
import { swarmTexts } from '../../lab/room/texts.ts'
import type { ParticipantStatus } from '../../lab/status.ts'

interface Props {
  rank: number | null
  /** its name as text, or an element that replaces it, such as an input field */
  name: ReactNode
  tags: ReactNode
  /** shown at the end of the first line: its rank in words, and a menu if there is one */
  rankLabel: ReactNode
  status: ParticipantStatus
  /** numbers beside the status, such as its speed */
  figures: string
}

export function TabLines({ rank, name, tags, rankLabel, status, figures }: Props) {
  return (
    <>
      <div className="tile-head">
        {rank !== null && <Marker rank={rank} size={13} />}
        {typeof name === 'string' ? <TabName name={name} /> : name}
        {tags}
        {rankLabel}
      </div>
      <div className="tile-line">
        <span className={`status ${status.tone}`} title={status.text}>
          {status.text}
        </span>
        <span className="number dim">{figures}</span>
      </div>
    </>
  )
}

export const TabName = ({ name }: { name: string }) => (
  <strong className="tile-name cut" dir="auto" title={name}>
    {name}
  </strong>
)

/** The tags that a tab or a worker can have. */
const tagDefinitions = {
  self: { text: pageTexts.tags.you, tone: 'you' },
  host: { text: pageTexts.tags.host },
  simulated: { text: pageTexts.simulated },
  headless: { text: pageTexts.tags.headless, hint: pageTexts.headlessHint },
  attacks: { text: swarmTexts.attacks, tone: 'warn', hint: swarmTexts.attacksHint },
  hidden: { text: pageTexts.tags.hidden, tone: 'warn', hint: pageTexts.hiddenWarning },
  busy: { text: swarmTexts.busy, tone: 'warn', hint: pageTexts.status.busy },
} satisfies Record<string, { text: string; tone?: 'you' | 'warn'; hint?: string }>

type TagName = keyof typeof tagDefinitions

/** Shows the tags that are true in `flags`. */
export function Tags({
  flags,
  children,
}: {
  flags: { readonly [name in TagName]?: boolean }
  children?: ReactNode
}) {
  const activeTags = Object.entries<{ text: string; tone?: string; hint?: string }>(
    tagDefinitions,
  ).filter(([name]) => flags[name as TagName])
  if (activeTags.length === 0 && !children) return null
  return (
    <span className="tags">
      {activeTags.map(([name, { text, tone = '', hint }]) => (
        <span key={name} className={`tag ${tone}`} title={hint}>
          {text}
        </span>
      ))}
      {children}
    </span>
  )
}
