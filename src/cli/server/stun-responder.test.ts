import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { get } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { readSettingsResponse } from '../../cluster/index.ts'
import { startServer } from './server.ts'
import { answerBindingRequest } from './stun-responder.ts'

// The transaction and the sender of the test vectors in RFC 5769, section 2.2.
const cookieAndId = '2112a442b7e7a701bc34d686fa87dfae'
const sender = { address: '192.0.2.1', port: 32_853 }
const request = Buffer.from(`00010000${cookieAndId}`, 'hex')

it('answers a binding request with the sender’s address, encoded as in RFC 5769', () => {
  expect(answerBindingRequest(request, sender)?.toString('hex')).toBe(
    `0101000c${cookieAndId}002000080001a147e112a643`,
  )
})

it.each([
  ['an empty packet', ''],
  ['half a header', '000100002112a442'],
  ['a response', `01010000${cookieAndId}`],
  ['a wrong length', `00010008${cookieAndId}`],
  ['another cookie', `00010000${'00'.repeat(16)}`],
])('does not answer %s', (_, hex) => {
  expect(answerBindingRequest(Buffer.from(hex, 'hex'), sender)).toBeNull()
})

it('is named to pages of this computer only, after the servers of --ice, and ends with the lab', async () => {
  const ice = ['stun:stun.example:3478']
  const lab = await startServer({ ice, allow: ['lab.example'] })
  const readIce = async (headers = {}) => {
    const [response] = await once(get(`${lab.url}tabswarm.json`, { headers }), 'response')
    expect(await json(response), 'the file has only what was configured').toMatchObject({ ice })
    const answer = new Response(JSON.stringify({ ice }), { headers: response.headers })
    return (await readSettingsResponse(answer)).settings.ice ?? []
  }
  const client = createSocket('udp4')
  let port: number
  try {
    const local = await readIce()
    expect(local).toEqual([...ice, expect.stringMatching(/^stun:127\.0\.0\.1:\d+$/)])
    expect(await readIce({ host: `localhost:${lab.port}` })).toEqual(local)
    expect(await readIce({ host: 'lab.example' })).toEqual(ice)
    expect(await readIce({ 'x-forwarded-for': '192.0.2.7' })).toEqual(ice)

    port = Number(local[1].split(':')[2])
    await once(client.bind(0, '127.0.0.1'), 'listening')
    client.send('no STUN', port, '127.0.0.1')
    client.send(request, port, '127.0.0.1')
    const [response] = await once(client, 'message')
    expect(response).toEqual(answerBindingRequest(request, client.address()))
  } finally {
    client.close()
    await lab.close()
  }
  const successor = createSocket('udp4')
  await once(successor.bind(port, '127.0.0.1'), 'listening')
  successor.close()
})
