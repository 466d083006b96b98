import type { Plugin } from 'vite'
import { staticHostPolicy } from '../../src/cli/server/headers.ts'

/**
 * Writes the Content Security Policy into each page, because a static host may send none
 * (docs/guides/hosting.md).
 */
export function policyInPages(): Plugin {
  return {
    name: 'tabswarm-policy-in-pages',
    apply: 'build',
    transformIndexHtml: () => [
      {
        tag: 'meta',
        attrs: { 'http-equiv': 'Content-Security-Policy', content: staticHostPolicy },
        injectTo: 'head-prepend',
      },
    ],
  }
}

/**
 * zod tries `new Function` to learn whether it may compile its schemas. The policy forbids that,
 * and browsers report every try.
 */
export function zodWithoutEval(): Plugin {
  return {
    name: 'tabswarm-zod-without-eval',
    apply: 'build',
    transform: {
      filter: { id: /\/zod\/v4\/core\/core\.js$/ },
      handler: (code) => `${code}\nconfig({ jitless: true })\n`,
    },
  }
}
