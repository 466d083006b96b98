import type { ReactNode } from 'react'
import { siteLinks } from '../site.ts'

/**
 * @param inLab buttons in place of some links. The others then open a new tab, because this one may
 * be a worker.
 */
export function SiteNav({ inLab }: { inLab?: Record<string, ReactNode> }) {
  return (
    <nav className="site-nav" aria-label="Pages">
      {Object.entries(siteLinks).map(([name, href]) => (
        <span key={name}>
          {inLab?.[name] ?? (
            <a
              href={href}
              target={inLab && '_blank'}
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
