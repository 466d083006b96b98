/*
 * Real connections have these orders of events about once in a hundred times, so a stand-in for
 * PeerJS plays them.
 */

import { EventEmitter } from 'node:events'
import type { DataConnection } from 'peerjs'
import { expect, it } from 'vitest'
import { PeerConnection } from './peer-connection.ts'

it.each([
  ['answer', 'open', 'hello'],
  ['open', 'answer', 'hello'],
  ['open', 'hello', 'answer'],
  ['answer', 'hello', 'open'],
] as const)(
  'after %s, %s and %s, a connection opens with both certificates and then delivers the hello',
  (...order) => {
    const peerConnection = Object.assign(new EventTarget(), {
      localDescription: { sdp: 'a=fingerprint:AA' },
    })
    const dataConnection = Object.assign(new EventEmitter(), { open: false, peerConnection })
    const connection = new PeerConnection('b', () => {})
    const heard: unknown[] = []
    connection.listen({
      onOpen: () => heard.push(connection.certificates),
      onData: (data) => heard.push(data),
      onClose() {},
    })
    connection.attach(dataConnection as unknown as DataConnection)
    const hello = new ArrayBuffer(8)
    const events = {
      answer: () =>
        Object.assign(peerConnection, {
          remoteDescription: { sdp: 'a=fingerprint:BB' },
        }).dispatchEvent(new Event('signalingstatechange')),
      open: () => Object.assign(dataConnection, { open: true }).emit('open'),
      hello: () => dataConnection.emit('data', hello),
    }
    for (const name of order) events[name]()
    expect(heard).toEqual([{ own: 'AA', theirs: 'BB' }, hello])
  },
)
