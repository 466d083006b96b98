import { MantineProvider } from '@mantine/core'
import { LucideProvider } from 'lucide-react'
import type { ReactNode } from 'react'
import { theme } from '../theme.ts'

/**
 * What all pages have in common: Mantine's theme, and icons about as large as the text beside them.
 */
export const ThemeProvider = ({ children }: { children: ReactNode }) => (
  <MantineProvider theme={theme} defaultColorScheme="auto">
    <LucideProvider size={16} strokeWidth={1.9}>
      {children}
    </LucideProvider>
  </MantineProvider>
)
