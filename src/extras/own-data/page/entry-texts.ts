/** The ways to own data, which every page has. The other texts come with their screens. */
export const entryTexts = {
  door: 'Teach it your pictures',
  images: {
    title: 'Teach it together',
    begin: 'Bring your own pictures',
    summary:
      'Everyone brings pictures, and everyone gets one model that has learned from them all.',
  },
  table: {
    title: 'Learn from a table',
    begin: 'Bring your own table',
    summary:
      'Everyone brings a spreadsheet, and everyone gets one model that has learned from them all.',
  },
  speeches: {
    begin: 'Write together',
    summary:
      'Every worker learns from the speeches of some presidents of the United States, and everyone gets one model that writes.',
  },
  texts: {
    begin: 'Bring your own texts',
    summary:
      'Everyone brings texts, and everyone gets one model that writes a little like all of them.',
  },
  pages: {
    images: 'Page that names images offline (.html)',
    embeddings: 'Page that names images offline (.html)',
    text: 'Page that writes offline (.html)',
    tabular: 'Page with a form for a row, offline (.html)',
  },
} as const
