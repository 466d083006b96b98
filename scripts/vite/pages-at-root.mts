import path from 'node:path'
import { globSync } from 'tinyglobby'
import type { Plugin } from 'vite'

/** The pages besides index.html. Each lies with its feature, and is served under its name alone. */
export const pages = globSync('src/extras/**/*.html', { ignore: '**/index.html' })

export function pagesAtRoot(): Plugin {
  return {
    name: 'tabswarm-pages-at-root',
    enforce: 'post',
    configureServer({ middlewares }) {
      middlewares.use((request, _response, next) => {
        const page = pages.find((file) => request.url?.split('?')[0] === `/${path.basename(file)}`)
        if (page) request.url = request.url?.replace(/^[^?]*/, `/${page}`)
        next()
      })
    },
    generateBundle(_options, bundle) {
      for (const page of pages) {
        const built = bundle[page]
        if (built?.type !== 'asset') continue
        const toRoot = '../'.repeat(page.split('/').length - 1)
        this.emitFile({
          type: 'asset',
          fileName: path.basename(page),
          source: String(built.source).replaceAll(`"${toRoot}`, '"./'),
        })
        delete bundle[page]
      }
    },
  }
}
