import { once } from 'node:events'
import { get } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { type ServerOptions, startServer } from './server.ts'

const lobbySecret = 'secret-of-the-lobby'

it.each<[string, boolean, ServerOptions, Record<string, string>]>([
  ['this computer', true, { ownHostNames: ['laptop'] }, {}],
  ['this computer, if pages on it may use the lab', true, { allow: ['localhost'] }, {}],
  [
    'a device that uses the computer’s name',
    false,
    { ownHostNames: ['laptop'] },
    { host: 'laptop' },
  ],
  ['a device that uses its address', false, {}, { host: '192.0.2.7' }],
  ['a proxy that says so', false, {}, { 'x-forwarded-for': '192.0.2.7' }],
  ['a proxy that looks like this computer', false, { allow: ['lab.example'] }, {}],
])('tells the lobby’s secret to %s: %s', async (_, isTold, options, headers) => {
  const lab = await startServer({ ...options, lobbySecret })
  try {
    const [response] = await once(get(`${lab.url}tabswarm.json`, { headers }), 'response')
    expect(response.statusCode).toBe(200)
    expect((await text(response)).includes(lobbySecret)).toBe(isTold)
  } finally {
    await lab.close()
  }
})
