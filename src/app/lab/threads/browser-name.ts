/**
 * The first match counts, so the order matters. The user agents of Edge and Opera also mention
 * Chrome, and those of all three mention Safari.
 */
const browsers: [name: string, version: RegExp][] = [
  ['Edge', /Edg(?:A|iOS)?\/(\d+)/],
  ['Opera', /OPR\/(\d+)/],
  ['Firefox', /(?:Firefox|FxiOS)\/(\d+)/],
  ['Chrome', /(?:Chrome|Chromium|CriOS)\/(\d+)/],
  ['Safari', /Version\/(\d+).*Safari\//],
]

/** Returns the name and major version of a browser, for messages about a tab. */
export function describeBrowser(userAgent: string): string {
  for (const [name, version] of browsers) {
    const match = version.exec(userAgent)
    if (match) return `${name} ${match[1]}`
  }
  return 'unknown browser'
}
