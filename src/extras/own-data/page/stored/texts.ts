export const storedDataTexts = {
  title: 'Kept in this browser',
  open: 'Open',
  openLabel: (name: string) => `Open “${name}”`,
  inUse: 'Another tab has this data open. Close that tab, and try again.',
}
