import { expect, it } from 'vitest'
import { invitationTo, privateRoom } from './invitation.ts'

const query = '?steps=50#room=class-7'

it('invites to the page itself, unless only this computer can reach it', () => {
  expect(invitationTo(new URL(`https://lab.example/x/${query}`), undefined)).toMatchObject({ secure: true })
  expect(invitationTo(new URL(`http://192.168.1.5:5173/${query}`), undefined)).toMatchObject({ secure: false })
  for (const host of ['localhost:5173', 'lab.localhost', '127.0.0.1:1', '127.3.2.1', '[::1]:5173'])
    expect(invitationTo(new URL(`http://${host}/`), undefined), host).toBeNull()
})

it('invites to the address that the server says, with this room and configuration', () => {
  const invitation = invitationTo(new URL(`http://localhost:5173/${query}`), 'https://192.168.1.5:5173/')
  expect(invitation?.url.href).toBe(`https://192.168.1.5:5173/${query}`)
  expect(invitation?.secure).toBe(true)
})

const storage = () => {
  const kept = new Map<string, string>()
  return { getItem: (key: string) => kept.get(key) ?? null, setItem: (key: string, value: string) => void kept.set(key, value) }
}

it('gives the lobby of a server that others use too a secret, the same for all tabs of a browser', () => {
  const browser = storage()
  const lobby = { room: 'lobby', secret: '' }
  const made = privateRoom(lobby, false, browser)
  expect(made.secret).toMatch(/^[0-9a-f]{16}$/)
  expect(privateRoom(lobby, false, browser)).toEqual(made)
  expect(privateRoom(lobby, false, storage()).secret).not.toBe(made.secret)
})

it('leaves alone what the address names, and the rooms of the own server', () => {
  for (const place of [
    { room: 'class-7', secret: '' },
    { room: 'lobby', secret: 's' },
  ])
    expect(privateRoom(place, false, storage())).toEqual(place)
  expect(privateRoom({ room: 'lobby', secret: '' }, true, storage()).secret).toBe('')
})
