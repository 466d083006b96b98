import { Box } from '@mantine/core'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { useLab } from '../../lab/store.ts'

const otherNames: Partial<Record<string, string>> = {
  localhost: '127.0.0.1',
  '127.0.0.1': 'localhost',
}

/**
 * A lab on this computer answers to two names, for which browsers store separately. A page cannot
 * see what the other name has, and a redirect would hide it for good, so each links to the other.
 */
export function OtherAddress() {
  const isServedByLab = useLab(({ meeting }) => meeting.through === null)
  const otherName = otherNames[location.hostname]
  if (!otherName || !isServedByLab) return null
  const other = new URL(location.pathname, location.href)
  other.hostname = otherName
  return (
    <Box component="p" className="dim small" mt={8}>
      {pastRunTexts.keptRuns.otherAddress}{' '}
      <a href={other.href} target="_blank" rel="noreferrer">
        {other.host}
      </a>
      .
    </Box>
  )
}
