import { SiteNav } from './SiteNav.tsx'
import '../styles/mantine.css'
import '../styles/styles.css'
import './card.css'
import './page.css'
import { type ReactNode, StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { Logo } from './Logo.tsx'
import { SchemeButton } from './SchemeButton.tsx'
import { SectionBoundary } from './SectionBoundary.tsx'
import { ThemeProvider } from './ThemeProvider.tsx'

interface Props {
  title: string
  subtitle: string
  /** as wide as the window, for charts side by side */
  wide?: boolean
  className?: string
  children: ReactNode
}

/** A page outside of the dashboard: its header, and its cards below each other. */
export function Page({ title, subtitle, wide, className = '', children }: Props) {
  return (
    <div className={`page ${className}`} data-wide={wide}>
      <header className="top">
        <div className="brand">
          <Logo />
          <div>
            <h1>{title}</h1>
            <p className="room-line">{subtitle}</p>
          </div>
        </div>
        <SiteNav />
        <SchemeButton />
      </header>
      <main>{children}</main>
    </div>
  )
}

/**
 * Renders a page into the element #app.
 * @param name names the page in the error message if it fails to render
 */
export function mountPage(name: string, page: ReactNode): void {
  const root = document.getElementById('app')
  if (!root) throw new Error(`${location.pathname} has no element #app`)
  createRoot(root).render(
    <StrictMode>
      <SectionBoundary name={name}>
        <ThemeProvider>{page}</ThemeProvider>
      </SectionBoundary>
    </StrictMode>,
  )
}
