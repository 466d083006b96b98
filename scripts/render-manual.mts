// Turns README and manual into web pages. The build puts them into `manual`, so every copy of the lab has the manual of its own version.

import { existsSync, readFileSync } from 'node:fs'
import { posix as path } from 'node:path'
import Slugger from 'github-slugger'
import { Marked, Renderer } from 'marked'
import { renderToStaticMarkup } from 'react-dom/server'
import { MANUAL_INDEX, type ManualHeading, siteLinks } from '../src/app/base/site.ts'
import { Logo } from '../src/app/base/widgets/Logo.tsx'

/** With the colors and the header of src/app/base/styles/styles.css. */
const STYLE = `:root { color-scheme: light dark; font: 16px/1.55 system-ui, sans-serif; background: light-dark(#f4f5f7, #15171b); color: light-dark(#1d2129, #e6e8ec) }
body { margin: 0; overflow-wrap: break-word }
main { max-width: 60rem; margin: 0 auto; padding: 1rem }
a { color: light-dark(#3b5bdb, #91a7ff) }
header { display: flex; flex-wrap: wrap; align-items: center; gap: 10px; padding: 10px 14px; border-bottom: 1px solid #8884; background: light-dark(#fff, #1d2025); font-weight: 600 }
header { --accent: #4263eb; --worker-0: #0072b2; --worker-1: #e69f00; --worker-2: #009e73 }
header a { color: inherit; text-decoration: none }
nav { display: flex; margin-left: auto; font-size: 13px }
nav a { padding: 6px 8px; border-radius: 6px }
nav a:hover, nav a:last-child { background: #8882 }
h1, h2, h3 { line-height: 1.25 }
img { max-width: 100%; background: white }
code { font: 0.875em ui-monospace, monospace }
pre { padding: 0.75rem; border-radius: 6px; background: #8882 }
pre, .table { overflow-x: auto }
table { border-collapse: collapse }
th, td { padding: 0.35rem 0.6rem; border: 1px solid #8886; vertical-align: top }
th:not([align]) { text-align: start }`

const LOGO = renderToStaticMarkup(Logo())
const INDEX = 'docs/README.md'

/** Addresses that earlier releases served, and where their text is now. */
const MOVED = {
  'few-bytes': 'cifar10.html#few-bytes',
  'label-skew': 'cifar10.html#label-skew',
  comparing: 'benchmarks.html#compared-with-other-tools',
}

const placeOf = (file: string) => path.join('manual', file.replace(/README\.md$/, 'index.md').replace(/\.md$/, '.html'))

/** Source code and raw results are only in the repository, so links to them become plain text. */
const isPublished = (file: string) =>
  (/\.(md|png|gif|svg|csv)$/.test(file) && !file.startsWith('src/')) || (file.endsWith('tabswarm_export.py') && existsSync(file))

/** Returns all pages that the manual's index leads to, and their figures and tables, by their place in the build. */
export function manualFiles(): Record<string, string | Uint8Array> {
  const files: Record<string, string | Uint8Array> = {}
  const reached = new Set([INDEX, 'README.md'])
  const headings: ManualHeading[] = []
  for (const file of reached) files[placeOf(file)] = file.endsWith('.md') ? pageOf(file, reached, headings) : readFileSync(file)
  for (const [name, target] of Object.entries(MOVED))
    files[`manual/docs/${name}.html`] = `<!doctype html><title>Moved</title><meta http-equiv="refresh" content="0; url=${target}">`
  return { ...files, [MANUAL_INDEX]: JSON.stringify(headings) }
}

/** Adds the files that the page refers to, and its headings, to the two lists. */
function pageOf(file: string, reached: Set<string>, headings: ManualHeading[]): string {
  const linkTo = (place: string) => path.relative(path.dirname(placeOf(file)), place)
  const slugger = new Slugger()
  let [title, page] = ['', '']
  const marked = new Marked({
    walkTokens(token) {
      if ((token.type !== 'link' && token.type !== 'image') || /^(\w+:|#)/.test(token.href)) return
      const [relative, ...anchor] = token.href.split('#')
      const target = path.join(path.dirname(file), relative)
      if (isPublished(target)) reached.add(target)
      token.href = isPublished(target) ? [linkTo(placeOf(target)), ...anchor].join('#') : ''
    },
    renderer: {
      heading({ depth, text, tokens }) {
        const html = this.parser.parseInline(tokens)
        title ||= html.replaceAll(/<[^>]*>/g, '')
        const [id, plain] = [slugger.slug(text), text.replaceAll('`', '')]
        headings.push({ title: page ? `${page}: ${plain}` : plain, href: `${placeOf(file)}#${id}` })
        page ||= plain
        return `<h${depth} id="${id}">${html}</h${depth}>\n`
      },
      link({ href, tokens }) {
        return href === '' && this.parser.parseInline(tokens)
      },
      // What scrolls sideways must be reachable with the keyboard.
      table(token) {
        return `<div class="table" tabindex="0">${Renderer.prototype.table.call(this, token)}</div>\n`
      },
      code(token) {
        return Renderer.prototype.code.call(this, token).replace('<pre>', '<pre tabindex="0">')
      },
    },
  })
  const content = marked.parse(readFileSync(file, 'utf8'), { async: false })
  const links = Object.entries(siteLinks).map(([name, href]) => `<a href="${linkTo('.')}/${href}">${name}</a>`)
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${STYLE}</style>
<header>${LOGO}<a href="${linkTo(placeOf('README.md'))}">Tabswarm</a><nav aria-label="Pages">${links.join('')}</nav></header>
<main>
${content}</main>
`
}
