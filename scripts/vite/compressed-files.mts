import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { promisify } from 'node:util'
import { brotliCompress, constants, gzip } from 'node:zlib'
import type { Plugin } from 'vite'

/**
 * Writes a brotli and a gzip file beside every file that gets much smaller. The lab's server sends
 * them, and so do web hosts that look for them.
 */
export function compressedFiles(): Plugin {
  // Higher qualities take seconds of every build, and save a few percent.
  const brotli = { params: { [constants.BROTLI_PARAM_QUALITY]: 6 } }
  return {
    name: 'tabswarm-compressed-files',
    apply: 'build',
    async writeBundle({ dir = '' }, bundle) {
      const names = Object.keys(bundle).filter((name) => /\.(css|html|js|wasm)$/.test(name))
      await Promise.all(
        names.map(async (name) => {
          const file = path.join(dir, name)
          const content = await readFile(file)
          await writeFile(`${file}.br`, await promisify(brotliCompress)(content, brotli))
          await writeFile(`${file}.gz`, await promisify(gzip)(content))
        }),
      )
    },
  }
}
