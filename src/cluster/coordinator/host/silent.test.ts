import { describe, expect, it } from 'vitest'
import type { WorkerReport } from '../plan.ts'
import { findSilentMembers } from './silent.ts'

const roster = { number: 3, members: ['a', 'b', 'c', 'd', 'e'] }

/**
 * Returns the decision for members that wait. `a: 'b'` waits long for b, `a: 'b!'` is overdue, and
 * `a: 'b!!'` is overdue again after a new roster.
 */
function silent(
  waits: Record<string, string>,
  changes: Record<string, Partial<WorkerReport>> = {},
) {
  return findSilentMembers(roster, (id) => {
    const wait = waits[id]
    const stalled =
      wait === undefined
        ? null
        : {
            roster: 3,
            peers: [...wait.replace(/!+/, '')],
            overdue: wait.includes('!'),
            again: wait.endsWith('!!'),
          }
    const report = {
      run: 'r',
      since: 1,
      facts: null,
      browser: '',
      pausedAt: null,
      beyond: 0,
      finished: false,
      failure: null,
      renew: null,
      stalled,
    }
    return { ...report, ...changes[id] }
  })
}

describe('findSilentMembers', () => {
  it.each([
    ['nobody while nobody waits', {}, null],
    ['nobody while waits are only long', { a: 'b', c: 'b' }, null],
    ['who is waited for', { a: 'b!' }, ['b']],
    ['only the end of a chain', { a: 'b!', b: 'c!', c: 'd' }, ['d']],
    ['several at once', { a: 'bd!', c: 'bd!', e: 'd' }, ['b', 'd']],
    ['nobody in a circle', { a: 'b!', b: 'c!', c: 'a!' }, []],
    ['nobody where two miss what the other has sent', { a: 'b!', b: 'a' }, []],
    ['the end of a chain beside a circle', { a: 'b!', b: 'a!', c: 'd!' }, ['d']],
    ['not who keeps others waiting, but not for too long', { a: 'b!', c: 'd' }, ['b']],
    ['not a stranger', { a: 'x!' }, []],
    [
      'whom most wait for in a circle that a new view did not end',
      { a: 'b!!', b: 'acd!!', c: 'b!!', d: 'b!!' },
      ['b'],
    ],
    [
      'on a ring whom both neighbors miss, and who misses both',
      { a: 'b!!', b: 'ac!!', c: 'b!!', d: 'ac!!' },
      ['b'],
    ],
    ['of two that do not understand each other the second', { a: 'b!!', b: 'a!!' }, ['b']],
    ['who is silent, also where a new view was no help', { a: 'b!!', b: 'a!!', c: 'd!!' }, ['d']],
  ])('blames %s', (_, waits, expected) => {
    expect(silent(waits as Record<string, string>)).toEqual(expected)
  })

  it('forgets what was said in the view before', () => {
    expect(
      silent({}, { a: { stalled: { roster: 2, peers: ['b'], overdue: true, again: false } } }),
    ).toBeNull()
    expect(
      silent(
        { a: 'b!' },
        { b: { stalled: { roster: 2, peers: ['c'], overdue: true, again: false } } },
      ),
    ).toEqual(['b'])
  })

  it('begins the round again where a worker that has finished is waited for', () => {
    expect(silent({ a: 'b!' }, { b: { finished: true } })).toEqual([])
  })
})
