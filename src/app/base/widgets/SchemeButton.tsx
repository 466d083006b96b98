import { ActionIcon, useComputedColorScheme, useMantineColorScheme } from '@mantine/core'
import { MoonIcon, SunIcon } from 'lucide-react'

/** Switches between light and dark. The browser remembers the choice. */
export function SchemeButton() {
  const { setColorScheme } = useMantineColorScheme()
  const scheme = useComputedColorScheme('light')
  const otherScheme = scheme === 'dark' ? 'light' : 'dark'
  return (
    <ActionIcon
      className="scheme"
      variant="subtle"
      color="gray"
      size="lg"
      aria-label={`Use the ${otherScheme} color scheme`}
      onClick={() => setColorScheme(otherScheme)}
    >
      {scheme === 'dark' ? <SunIcon size={18} /> : <MoonIcon size={18} />}
    </ActionIcon>
  )
}
