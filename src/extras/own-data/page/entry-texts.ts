/**
 * The texts of the buttons that lead to the screens for own data. Every page loads these, while the
 * other texts are loaded with their screens.
 */
export const entryTexts = {
  startPageButton: 'Teach it your pictures',
  missedTarget:
    'Nothing was added. Drop pictures on the card of their class, and a folder on the box for folders.',
  textsNotCollected: 'Nothing was added. To learn from texts, choose “Bring your own texts” first.',
  images: {
    title: 'Teach it together',
    buttonLabel: 'Bring your own pictures',
    summary:
      'Everyone brings pictures, and everyone gets one model that has learned from them all.',
  },
  table: {
    title: 'Learn from a table',
    buttonLabel: 'Bring your own table',
    summary:
      'Everyone brings a spreadsheet, and everyone gets one model that has learned from them all.',
  },
  speeches: {
    buttonLabel: 'Write together',
    summary:
      'Every worker learns from the speeches of some presidents of the United States, and everyone gets one model that writes.',
  },
  texts: {
    buttonLabel: 'Bring your own texts',
    summary:
      'Everyone brings texts, and everyone gets one model that writes a little like all of them.',
  },
  exportLabels: {
    images: 'Page that names images offline (.html)',
    embeddings: 'Page that names images offline (.html)',
    text: 'Page that writes offline (.html)',
    tabular: 'Page with a form for a row, offline (.html)',
  },
} as const
