/* What the search finds besides settings: actions, papers, lessons and sections of the manual. */

import { NavLink } from '@mantine/core'
import { useFetch } from '@mantine/hooks'
import { paperIds, papers } from '../base/papers.ts'
import { MANUAL_INDEX_PATH, type ManualHeading, siteLinks } from '../base/site.ts'
import { isActive } from '../base/state.ts'
import { matchesSearch } from '../base/words.ts'
import { useStartControl } from '../dashboard/run/use-start.ts'
import { useActions } from '../lab/actions-context.ts'
import type { ExtraView } from '../lab/extras.ts'
import { isCifarAvailable } from '../lab/lessons/edition.ts'
import { listLessons, selectEdition } from '../lab/lessons/library/index.ts'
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

const MAX_RESULTS_PER_GROUP = 6

interface SearchEntry {
  title: string
  /** is searched, but not shown */
  keywords?: string
  href?: string
  /** null hides an action that is not available now */
  onSelect?: (() => void) | null
}

function toViewEntry({ name, label }: ExtraView): SearchEntry {
  const onSelect = () => {
    showView(name)
    revealViews()
  }
  return { title: `Show ${label}`, onSelect }
}

export default function FoundElsewhere({ search }: { search: string }) {
  const { start, hasPermission } = useStartControl()
  const { stop } = useActions()
  const isTraining = useLab(({ run }) => isActive(run))
  const hasCifar = useLab(isCifarAvailable)
  const entriesByGroup: Record<string, SearchEntry[]> = {
    Actions: [
      { title: 'Start a run', keywords: 'train', onSelect: start },
      { title: 'Stop the run', onSelect: hasPermission && isTraining ? stop : null },
      ...useViews().map(toViewEntry),
      {
        title: 'Check the connections',
        keywords: 'why webrtc firewall',
        onSelect: () => showConnectionHelp(true),
      },
      { title: 'Open the playground', href: siteLinks.Playground },
      { title: 'Test this device', keywords: 'gpu benchmark', href: 'device.html' },
    ],
    Papers: paperIds.map((id) => {
      const { name, title, authors, claim, keywords } = papers[id]
      const searchText = [title, authors, claim, keywords, 'paper'].join(' ')
      return {
        title: `${name}: its claim, and what we measured`,
        keywords: searchText,
        onSelect: () => showPaper(id),
      }
    }),
    Lessons: listLessons().map((lesson) => ({
      title: lesson.title,
      keywords: lesson.summary,
      onSelect: () => openLesson(selectEdition(lesson, hasCifar)),
    })),
    Manual: useFetch<ManualHeading[]>(MANUAL_INDEX_PATH).data ?? [],
  }
  const selectEntry = (onSelect: () => void) => {
    document.querySelector<HTMLElement>('.run-form [type=search]')?.focus()
    setSearch(null)
    onSelect()
  }
  return Object.entries(entriesByGroup).map(([group, entries]) => {
    const matches = entries.filter(
      ({ title, keywords = '', onSelect }) =>
        onSelect !== null && matchesSearch(`${title} ${keywords}`, search),
    )
    return (
      matches.length > 0 && (
        <section key={group} aria-label={group}>
          <p className="caption">{group}</p>
          {matches
            .slice(0, MAX_RESULTS_PER_GROUP)
            .map(({ title, href, onSelect }) =>
              onSelect ? (
                <NavLink
                  key={title}
                  component="button"
                  label={title}
                  onClick={() => selectEntry(onSelect)}
                />
              ) : (
                <NavLink key={href} label={title} href={href} target="_blank" />
              ),
            )}
        </section>
      )
    )
  })
}
