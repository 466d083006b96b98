import { Box } from '@mantine/core'
import { pastRunTexts } from '../../lab/past-runs/texts.ts'
import { useLab } from '../../lab/store.ts'

const otherHostnames: Partial<Record<string, string>> = {
  localhost: '127.0.0.1',
  '127.0.0.1': 'localhost',
}

/**
 * Links to the same page under its other host name. A local server answers to both localhost and
 * 127.0.0.1, and browsers keep separate storage for each, so a page cannot see the runs stored
 * under the other name. Always redirecting to one name would make the other's runs unreachable.
 */
export function OtherAddress() {
  const isServedByLab = useLab(({ signaling }) => signaling.serverHost === null)
  const otherHostname = otherHostnames[location.hostname]
  if (!otherHostname || !isServedByLab) return null
  const otherUrl = new URL(location.pathname, location.href)
  otherUrl.hostname = otherHostname
  return (
    <Box component="p" className="dim small" mt={8}>
      {pastRunTexts.storedRuns.otherAddress}{' '}
      <a href={otherUrl.href} target="_blank" rel="noreferrer">
        {otherUrl.host}
      </a>
      .
    </Box>
  )
}
