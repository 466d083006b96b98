import type { ReactNode } from 'react'
import { siteLinks } from '../site.ts'

/**
 * The links to the site's pages.
 * @param linkReplacements buttons that the lab shows instead of some links, by the link's name. The
 * other links then open a new tab, because this tab may be training.
 */
export function SiteNav({ linkReplacements }: { linkReplacements?: Record<string, ReactNode> }) {
  return (
    <nav className="site-nav" aria-label="Pages">
      {Object.entries(siteLinks).map(([name, href]) => (
        <span key={name}>
          {linkReplacements?.[name] ?? (
            <a
              href={href}
              target={linkReplacements && '_blank'}
              aria-current={location.pathname.endsWith(`/${href}`) && 'page'}
            >
              {name}
            </a>
          )}
        </span>
      ))}
    </nav>
  )
}
