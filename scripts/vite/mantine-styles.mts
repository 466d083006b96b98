import { readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Plugin } from 'vite'

/**
 * Mantine's components have their styles in sheets of their own, which
 * src/app/base/styles/mantine.css lists. A build in which one is missing fails.
 */
export function mantineStyles(): Plugin {
  const findClasses = (text: string) => new Set(text.match(/\bm_\w+/g))
  return {
    name: 'tabswarm-mantine-styles',
    apply: 'build',
    async generateBundle(_options, bundle) {
      const files = Object.values(bundle)
      const scripts = files.map((file) => (file.type === 'chunk' ? file.code : '')).join('\n')
      const styles = files
        .map((file) => (file.type === 'asset' && file.fileName.endsWith('.css') ? file.source : ''))
        .join('\n')
      const usedClasses = findClasses(scripts)
      const styledClasses = findClasses(styles)
      const folder = 'node_modules/@mantine/core/styles'
      for (const sheet of readdirSync(folder).filter((name) => /^\w+\.css$/.test(name)))
        for (const name of findClasses(await readFile(path.join(folder, sheet), 'utf8')))
          if (usedClasses.has(name) && !styledClasses.has(name))
            this.error(`src/app/base/styles/mantine.css lacks ${sheet}, which a page uses`)
    },
  }
}
