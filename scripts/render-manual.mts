// Turns README and manual into web pages. The build puts them into `manual`, so every copy of the lab has the manual of its own version.
import { readFileSync } from 'node:fs'
import { posix as path } from 'node:path'
import Slugger from 'github-slugger'
import { Marked, Renderer } from 'marked'

const STYLE = `:root { color-scheme: light dark; font: 16px/1.55 system-ui, sans-serif; background: Canvas }
body { max-width: 60rem; margin: 0 auto; padding: 1rem; overflow-wrap: break-word }
nav { display: flex; gap: 1.5rem; padding-bottom: 0.75rem; border-bottom: 1px solid #8886 }
h1, h2, h3 { line-height: 1.25 }
img { max-width: 100%; background: white }
code { font: 0.875em ui-monospace, monospace }
pre { padding: 0.75rem; border-radius: 6px; background: #8882 }
pre, .table { overflow-x: auto }
table { border-collapse: collapse }
th, td { padding: 0.35rem 0.6rem; border: 1px solid #8886; vertical-align: top }
th:not([align]) { text-align: start }`

const INDEX = 'docs/README.md'

/** Addresses that earlier releases served, and where their text is now. */
const MOVED = {
  'few-bytes': 'cifar10.html#few-bytes',
  'label-skew': 'cifar10.html#label-skew',
  comparing: 'benchmarks.html#compared-with-other-tools',
}

const placeOf = (file: string) => path.join('manual', file.replace(/README\.md$/, 'index.md').replace(/\.md$/, '.html'))

/** Source code and raw results are only in the repository, so links to them become plain text. */
const isPublished = (file: string) => /\.(md|png|gif|svg|csv)$/.test(file) && !file.startsWith('src/')

/** Returns all pages that the manual's index leads to, and their figures and tables, by their place in the build. */
export function manualFiles(): Record<string, string | Uint8Array> {
  const files: Record<string, string | Uint8Array> = {}
  const reached = new Set([INDEX, 'README.md'])
  for (const file of reached) files[placeOf(file)] = file.endsWith('.md') ? pageOf(file, reached) : readFileSync(file)
  for (const [name, target] of Object.entries(MOVED))
    files[`manual/docs/${name}.html`] = `<!doctype html><title>Moved</title><meta http-equiv="refresh" content="0; url=${target}">`
  return files
}

/** @param reached gets the files that the page refers to */
function pageOf(file: string, reached: Set<string>): string {
  const linkTo = (place: string) => path.relative(path.dirname(placeOf(file)), place)
  const slugger = new Slugger()
  let title = ''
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
        return `<h${depth} id="${slugger.slug(text)}">${html}</h${depth}>\n`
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
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${STYLE}</style>
<nav><a href="${linkTo('.')}/">Open the lab</a> <a href="${linkTo(placeOf('README.md'))}">About</a> <a href="${linkTo(placeOf(INDEX))}">Contents</a></nav>
<main>
${content}</main>
`
}
