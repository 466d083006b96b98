/*
 * Has VitePress build the manual: tsx scripts/manual/build.mts FOLDER leaves it in
 * FOLDER/.vitepress/dist. `buildManual` of setup/manual.mjs calls this. VitePress works on a copy
 * of the pages, because it writes beside them, and the checkout may be read-only.
 */

import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { renderToStaticMarkup } from 'react-dom/server'
import { build } from 'vitepress'
import { Logo } from '../../src/app/base/widgets/Logo.tsx'
import { asIndex, pages } from './pages.mts'

const root = path.resolve(process.argv[2])
const { dirname, join } = path.posix

function write(file: string, text: string): void {
  mkdirSync(path.dirname(path.join(root, file)), { recursive: true })
  writeFileSync(path.join(root, file), text)
}

const isDownload = (file: string) =>
  /\.(png|gif|svg|csv|txt|yaml)$|tabswarm_export\.py$/.test(file) && existsSync(file)

const all = pages()
for (const page of all) {
  const linked = (_: string, label: string, to: string, anchor: string) => {
    const file = join(dirname(page), to)
    if (all.includes(file)) return `[${label}](${asIndex(to)}${anchor})`
    // Source code and large results are only in the repository.
    if (!isDownload(file)) return label
    cpSync(file, path.join(root, 'public', file))
    return `[${label}](/${file})${/\.(py|yaml)$/.test(file) ? '{download}' : ''}`
  }
  write(
    asIndex(page),
    readFileSync(page, 'utf8').replaceAll(/\[([^[\]]*)\]\((?!\w+:)([^)#]+)([^)]*)\)/g, linked),
  )
}

const sourceOf = (name: string) => JSON.stringify(path.join(import.meta.dirname, name))
write(
  '.vitepress/config.mts',
  `import config from ${sourceOf('config.mts')}\nexport default config(${JSON.stringify(renderToStaticMarkup(Logo()))})`,
)
write('.vitepress/theme/index.ts', `export { default } from ${sourceOf('theme.ts')}`)
await build(root)
