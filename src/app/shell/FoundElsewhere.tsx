/* What the search finds besides settings: actions, papers, lessons and sections of the manual. */

import { NavLink } from '@mantine/core'
import { useFetch } from '@mantine/hooks'
import { paperIds, papers } from '../base/papers.ts'
import { MANUAL_INDEX, type ManualHeading, siteLinks } from '../base/site.ts'
import { isActive } from '../base/state.ts'
import { hasWords } from '../base/words.ts'
import { useStart } from '../dashboard/run/use-start.ts'
import { useActions } from '../lab/actions-context.ts'
import type { ExtraView } from '../lab/extras.ts'
import { hasCifar } from '../lab/lessons/edition.ts'
import { allLessons, editionOf } from '../lab/lessons/library/index.ts'
import { openLesson } from '../lab/lessons/visit.ts'
import {
  revealViews,
  setSearch,
  showConnectionHelp,
  showPaper,
  showView,
} from '../lab/page-actions.ts'
import { useLab } from '../lab/store.ts'
import { useViews } from './Views.tsx'

const MAX_OF_A_KIND = 6

interface Entry {
  title: string
  /** is searched, but not shown */
  more?: string
  href?: string
  go?: (() => void) | null
}

function entryOf({ name, label }: ExtraView): Entry {
  const go = () => {
    showView(name)
    revealViews()
  }
  return { title: `Show ${label}`, go }
}

export default function FoundElsewhere({ search }: { search: string }) {
  const { start, hasPermission: allowed } = useStart()
  const { stop } = useActions()
  const isTraining = useLab(({ run }) => isActive(run))
  const onCifar = useLab(hasCifar)
  const kinds: Record<string, Entry[]> = {
    Actions: [
      { title: 'Start a run', more: 'train', go: start },
      { title: 'Stop the run', go: allowed && isTraining ? stop : null },
      ...useViews().map(entryOf),
      {
        title: 'Check the connections',
        more: 'why webrtc firewall',
        go: () => showConnectionHelp(true),
      },
      { title: 'Open the playground', href: siteLinks.Playground },
      { title: 'Test this device', more: 'gpu benchmark', href: 'device.html' },
    ],
    Papers: paperIds.map((id) => {
      const { name, title, authors, claim, keywords } = papers[id]
      const more = [title, authors, claim, keywords, 'paper'].join(' ')
      return { title: `${name}: its claim, and what we measured`, more, go: () => showPaper(id) }
    }),
    Lessons: allLessons().map((lesson) => ({
      title: lesson.title,
      more: lesson.summary,
      go: () => openLesson(editionOf(lesson, onCifar)),
    })),
    Manual: useFetch<ManualHeading[]>(MANUAL_INDEX).data ?? [],
  }
  const choose = (go: () => void) => {
    document.querySelector<HTMLElement>('.run-form [type=search]')?.focus()
    setSearch(null)
    go()
  }
  return Object.entries(kinds).map(([kind, entries]) => {
    const found = entries.filter(
      ({ title, more = '', go }) => go !== null && hasWords(`${title} ${more}`, search),
    )
    return (
      found.length > 0 && (
        <section key={kind} aria-label={kind}>
          <p className="caption">{kind}</p>
          {found
            .slice(0, MAX_OF_A_KIND)
            .map(({ title, href, go }) =>
              go ? (
                <NavLink key={title} component="button" label={title} onClick={() => choose(go)} />
              ) : (
                <NavLink key={href} label={title} href={href} target="_blank" />
              ),
            )}
        </section>
      )
    )
  })
}
