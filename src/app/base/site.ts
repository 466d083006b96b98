/** The navigation of every page, also of the manual. The addresses are relative to the lab's. */
export const siteLinks = {
  Lab: './',
  Papers: './#paper=pr-sgd',
  Playground: 'quadratic.html',
  Lessons: './#lessons',
  Manual: 'manual/docs/index.html',
}

/** The file that lists the headings of the manual for the search. */
export const MANUAL_INDEX_PATH = 'manual/headings.json'

export interface ManualHeading {
  title: string
  href: string
}
