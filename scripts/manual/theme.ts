/* The default theme of VitePress, with the lab's navigation and colors. */

import { useRoute, withBase } from 'vitepress'
import theme from 'vitepress/theme-without-fonts'
import { h } from 'vue'
import { siteLinks } from '../../src/app/base/site.ts'
import 'katex/dist/katex.min.css'
import './theme.css'

// The router of VitePress leaves links with a target to the browser.
const linkOf = ([name, href]: string[]) =>
  h(
    'a',
    { href: `${withBase('/')}../${href}`, target: '_self', 'aria-current': name === 'Manual' },
    name,
  )

// The built links are relative to the first page, and hydration keeps them. The key has them made
// anew on the next one.
const navigation = () =>
  h(
    'nav',
    { key: useRoute().path, class: 'site-nav', 'aria-label': 'Pages' },
    Object.entries(siteLinks).map(linkOf),
  )

export default {
  extends: theme,
  Layout: () => h(theme.Layout, null, { 'nav-bar-content-after': navigation }),
}
