import { expect, it } from 'vitest'
import { isLocalNetworkDenied } from './connections.ts'

/** Imitates a browser's permissions. Browsers reject names that they do not know. */
const browser = (known: Record<string, PermissionState>) => ({
  async query({ name }: PermissionDescriptor): Promise<PermissionStatus> {
    if (!(name in known))
      throw new TypeError(`'${name}' is not a valid value for enumeration PermissionName`)
    return { state: known[name] } as PermissionStatus
  },
})

it.each<[string, boolean, Record<string, PermissionState>]>([
  ['Chrome 142', true, { 'local-network-access': 'denied' }],
  [
    'Chrome 156',
    true,
    { 'local-network-access': 'denied', 'local-network': 'prompt', 'loopback-network': 'denied' },
  ],
  [
    'a Chrome without the old name',
    true,
    { 'local-network': 'denied', 'loopback-network': 'granted' },
  ],
  [
    'Chrome before it has asked',
    false,
    { 'local-network-access': 'prompt', 'local-network': 'prompt', 'loopback-network': 'prompt' },
  ],
  ['a browser without that permission', false, {}],
])('knows whether the local network is forbidden: %s', async (_, denied, known) => {
  expect(await isLocalNetworkDenied(browser(known))).toBe(denied)
})

it('takes a browser without the Permissions API for one that forbids nothing', async () => {
  expect(await isLocalNetworkDenied(undefined)).toBe(false)
})
