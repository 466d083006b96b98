/*
 * The manual's configuration of VitePress. Version 2 is the first whose pages work under any path.
 */

import { hash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { tex } from '@mdit/plugin-tex'
import { slug } from 'github-slugger'
import katex from 'katex'
import { defineConfig } from 'vitepress'
import { sidebar } from './pages.mts'

/** Where the lab keeps the choice between light and dark. */
const SCHEME_KEY = 'mantine-color-scheme-value'

/** The lab's content security policy forbids inline scripts, so each becomes a file. */
const withScriptsInFiles = (html: string, page: string, outDir: string) =>
  html.replaceAll(/<script([^>]*)>([^<].*?)<\/script>/gs, (_, attributes, code) => {
    const file = path.join(outDir, 'assets', `inline.${hash('sha256', code).slice(0, 8)}.js`)
    writeFileSync(file, code.replace('vitepress-theme-appearance', SCHEME_KEY))
    return `<script${attributes} src="${path.relative(path.dirname(page), file).replaceAll(path.sep, '/')}"></script>`
  })

export default (logo: string) =>
  defineConfig({
    title: 'Tabswarm',
    description: 'A federated and decentralized learning lab in browser tabs',
    base: './',
    head: [['link', { rel: 'icon', href: 'data:,' }]],
    appearance: { storageKey: SCHEME_KEY },
    markdown: {
      anchor: { slugify: slug },
      theme: { light: 'github-light-high-contrast', dark: 'github-dark-high-contrast' },
      config: (markdown) =>
        void markdown.use(tex, {
          render: (formula: string, displayMode: boolean) =>
            katex.renderToString(formula, { displayMode }),
        }),
    },
    themeConfig: {
      siteTitle: `${logo}Tabswarm`,
      sidebar: sidebar(),
      outline: [2, 3],
      search: { provider: 'local' },
    },
    transformHtml: (html, page, { siteConfig }) =>
      withScriptsInFiles(html, page, siteConfig.outDir),
    vite: {
      build: {
        chunkSizeWarningLimit: 1_000,
        rolldownOptions: { checks: { bundlerTimings: false } },
      },
    },
  })
