// @module-tag long

import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it, vi } from 'vitest'
import { UncollectedConnections } from './uncollected.ts'

setFlagsFromString('--expose_gc')
const collectGarbage: () => void = runInNewContext('gc')

it('counts connections until they are collected', async () => {
  const connections = new UncollectedConnections()
  const kept = Array.from({ length: 50 }, () => ({}) as RTCPeerConnection)
  for (const connection of kept) connections.add(connection)
  for (let i = 0; i < 350; i++) connections.add({} as RTCPeerConnection)
  expect(connections.isNearLimit).toBe(true)
  await vi.waitFor(() => {
    collectGarbage()
    expect(connections.count).toBe(kept.length)
  }, 300_000)
  expect(connections.isNearLimit).toBe(false)
})
