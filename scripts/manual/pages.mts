/* Which pages the served manual has, and at which addresses. Paths are relative to the project. */

import { readFileSync } from 'node:fs'
import Slugger from 'github-slugger'
import { globSync } from 'tinyglobby'
import type { ManualHeading } from '../../src/app/base/site.ts'

export const pages = () => globSync(['*.md', 'docs/**/*.md', 'records/README.md']).sort()

export const asIndex = (page: string) => page.replace(/README\.md$/, 'index.md')

export const proseOf = (page: string) => readFileSync(page, 'utf8').replaceAll(/^```.*?^```/gms, '')

/** With the anchors that GitHub gives them, so that one link works there and here. */
export function headingsOf(page: string) {
  const slugger = new Slugger()
  return [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, text]) => ({
    text: text.replaceAll('`', ''),
    id: slugger.slug(text),
  }))
}

/** For the search of the lab itself. */
export const allHeadings = (): ManualHeading[] =>
  pages()
    .filter((page) => page.startsWith('docs/'))
    .flatMap((page) =>
      headingsOf(page).map(({ text, id }, i, [first]) => ({
        title: i === 0 ? text : `${first.text}: ${text}`,
        href: `manual/${asIndex(page).replace(/md$/, 'html')}#${id}`,
      })),
    )

/**
 * The side navigation is the manual's index: a group for each heading, and an entry for each row of
 * its table.
 */
export const sidebar = () =>
  proseOf('docs/README.md')
    .split(/^## /m)
    .slice(1)
    .map((part) => ({
      text: part.split('\n')[0].trim(),
      items: [...part.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm)].map(([, text, page]) => ({
        text,
        link: `/docs/${page}`,
      })),
    }))
