import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { Plugin } from 'vite'
import { MANUAL_INDEX_PATH } from '../../src/app/base/site.ts'
import { staticHostHeaders } from '../../src/cli/server/headers.ts'
import { allHeadings } from '../manual/pages.mts'

/**
 * For static hosts, which have no PeerServer: the public one of PeerJS, unless the project has a
 * tabswarm.json. `npm start` answers with its own.
 */
const staticHostSettings = {
  peer: '0.peerjs.com:443/',
  secure: true,
  ice: ['stun:stun.l.google.com:19302'],
}

export function staticHostFiles(): Plugin {
  return {
    name: 'tabswarm-static-host-files',
    async generateBundle() {
      // Cloudflare Pages and Netlify send what stands there; GitHub Pages takes files as they are
      // where there is a .nojekyll.
      const headers = Object.entries(staticHostHeaders).map(
        ([name, value]) => `  ${name}: ${value}\n`,
      )
      // Pages elsewhere load the library, and what it reads. GitHub Pages allows that for all
      // files.
      const forOthers = ['/library/*', '/datasets/*', '/tabswarm.json'].map(
        (files) => `${files}\n  Access-Control-Allow-Origin: *\n`,
      )
      this.emitFile({
        type: 'asset',
        fileName: '_headers',
        source: `/*\n${headers.join('')}${forOthers.join('')}`,
      })
      this.emitFile({ type: 'asset', fileName: '.nojekyll', source: '' })
      const settings = existsSync('tabswarm.json')
        ? await readFile('tabswarm.json')
        : `${JSON.stringify(staticHostSettings, null, 2)}\n`
      this.emitFile({ type: 'asset', fileName: 'tabswarm.json', source: settings })
      this.emitFile({
        type: 'asset',
        fileName: MANUAL_INDEX_PATH,
        source: JSON.stringify(allHeadings()),
      })
      // The example of an article is copied as it is, so that people can read and take its source.
      for (const fileName of ['examples/article.html', 'examples/article.js'])
        this.emitFile({ type: 'asset', fileName, source: await readFile(fileName) })
    },
  }
}
