import './tab-lines.css'
import type { ReactNode } from 'react'
import { pageTexts } from '../../base/texts/page.ts'
import { Marker } from '../../base/widgets/Marker.tsx'
import { swarmTexts } from '../../lab/room/texts.ts'
import type { Status } from '../../lab/status.ts'

interface Props {
  rank: number | null
  /** its name as text, or something in its place */
  name: ReactNode
  tags: ReactNode
  /** its rank in words, and a menu if there is one */
  place: ReactNode
  status: Status
  figures: string
}

/**
 * The first two lines about a tab or a worker, in the swarm’s details and on the screen of the
 * class: who it is, and what it is doing.
 */
export function TabLines({ rank, name, tags, place, status, figures }: Props) {
  return (
    <>
      <div className="tile-head">
        {rank !== null && <Marker rank={rank} size={13} />}
        {typeof name === 'string' ? <TabName name={name} /> : name}
        {tags}
        {place}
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

/** What can be special about a tab or a worker. */
const tags = {
  self: { text: pageTexts.tags.you, tone: 'you' },
  host: { text: pageTexts.tags.host },
  simulated: { text: pageTexts.simulated },
  headless: { text: pageTexts.tags.headless, hint: pageTexts.headlessHint },
  attacks: { text: swarmTexts.attacks, tone: 'warn', hint: swarmTexts.attacksHint },
  hidden: { text: pageTexts.tags.hidden, tone: 'warn', hint: pageTexts.hiddenWarning },
  busy: { text: swarmTexts.busy, tone: 'warn', hint: pageTexts.status.busy },
} satisfies Record<string, { text: string; tone?: 'you' | 'warn'; hint?: string }>

type TagName = keyof typeof tags

/** The tags of a tab or a worker: those that are true in `of`. */
export function Tags({
  of,
  children,
}: {
  of: { readonly [name in TagName]?: boolean }
  children?: ReactNode
}) {
  const shown = Object.entries<{ text: string; tone?: string; hint?: string }>(tags).filter(
    ([name]) => of[name as TagName],
  )
  if (shown.length === 0 && !children) return null
  return (
    <span className="tags">
      {shown.map(([name, { text, tone = '', hint }]) => (
        <span key={name} className={`tag ${tone}`} title={hint}>
          {text}
        </span>
      ))}
      {children}
    </span>
  )
}
