import { expect, it } from 'vitest'
import { pageExtras } from '../../../extras/page.ts'
import { createShownRoom, createShownTab } from '../../base/state.fixture.ts'
import { findLesson } from '../lessons/library/index.ts'
import { useLab } from '../store.ts'
import { parseUrl } from '../url-state.ts'
import { findHomeRoom, findProtectedActivity, generateRoomCode, resolveRoom } from './home.ts'

const browser = () => {
  const kept = new Map<string, string>()
  return {
    getItem: (key: string) => kept.get(key) ?? null,
    setItem: (key: string, value: string) => void kept.set(key, value),
  }
}

const open = (link: string, storage = browser(), own = true, lobbySecret?: string) =>
  resolveRoom(parseUrl(new URL(link)), findHomeRoom(own, lobbySecret, storage))

it('codes of classes have five syllables, and differ', () => {
  const codes = Array.from({ length: 50 }, () => generateRoomCode('class'))
  for (const code of codes) expect(code).toMatch(/^([b-df-hj-np-tv-z][aeiou]){5}$/)
  expect(new Set(codes).size).toBeGreaterThan(45)
})

it('leads each browser to a room of its own, which others enter only with its secret', () => {
  const ada = browser()
  const home = open('https://lab.example/', ada)
  expect(home).toEqual({
    room: expect.stringMatching(/^[a-z]{8}$/),
    secret: expect.stringMatching(/^[0-9a-f]{16}$/),
    isHome: true,
  })
  for (const rest of ['?steps=5', '?room=lobby', `#room=${home.room}`])
    expect(open(`https://lab.example/${rest}`, ada)).toEqual(home)
  const link = `https://lab.example/#room=${home.room}`
  expect(open(link).secret).toBe('')
  expect(open(`${link}&secret=${home.secret}`)).toEqual({ ...home, isHome: false })
  expect(open('https://lab.example/').secret).not.toBe(home.secret)
})

it('leads every browser to the lobby that the server has told its secret', () => {
  const lobby = { room: 'lobby', secret: 's', isHome: true }
  expect(open('http://127.0.0.1:5173/', browser(), true, 's')).toEqual(lobby)
  expect(open('http://127.0.0.1:5173/', browser(), false, 's').secret).not.toBe('s')
})

it('gives the lobby of a PeerServer that others use too a secret, the same for all tabs of a browser', () => {
  const ada = browser()
  const home = open('https://pages.example/', ada, false)
  expect(home).toEqual({
    room: 'lobby',
    secret: expect.stringMatching(/^[0-9a-f]{16}$/),
    isHome: true,
  })
  expect(open('https://pages.example/#room=lobby', ada, false)).toEqual(home)
  expect(open('https://pages.example/', browser(), false).secret).not.toBe(home.secret)
})

it.each([true, false])('keeps the room that the URL names (own PeerServer: %s)', (own) => {
  expect(open('https://lab.example/#room=class-7', browser(), own)).toEqual({
    room: 'class-7',
    secret: '',
    isHome: false,
  })
  expect(open('https://lab.example/#secret=s', browser(), own)).toEqual({
    room: 'lobby',
    secret: 's',
    isHome: false,
  })
})

it('protects a tab with user data or a lesson from the runs of strangers, but not from its own browser or its teacher', () => {
  const room = createShownRoom([
    createShownTab('a', 0),
    createShownTab('b', 1, { browser: 'other' }),
  ])
  const state = { ...useLab.getInitialState(), room, extras: pageExtras }
  const lesson = findLesson('assignment-what-federated-learning-costs')
  const atWork = { ...state, lesson: lesson ? { lesson, step: 0, code: null } : null }
  expect([
    findProtectedActivity(state),
    findProtectedActivity({ ...state, screen: 'teach' }),
    findProtectedActivity(atWork),
  ]).toEqual([null, 'pictures', 'itself'])
  expect(
    findProtectedActivity({
      ...atWork,
      room: createShownRoom([createShownTab('a', 0), createShownTab('b', 1)]),
    }),
  ).toBeNull()
  expect(findProtectedActivity({ ...atWork, room: { ...room, name: 'tedavolumi' } })).toBeNull()
})
