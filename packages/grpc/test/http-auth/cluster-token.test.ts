import { type ClusterRecords, StrataError, seededRandom } from '@stratakv/core'
import { createMemoryClusterRecords } from '@stratakv/memory'
import { simulatedClock } from '@stratakv/testkit'
import { describe, expect, it } from 'vitest'
import { ClusterToken, readToken, rotateToken } from '../../src/http-auth/cluster-token.ts'
import { hasSessionCookie, hasValidSession, sessionCookie } from '../../src/http-auth/session-cookie.ts'

class PdDownError extends StrataError {
  readonly code = 'TEST_AWAY'
}

function cluster() {
  const stored = createMemoryClusterRecords()
  const clock = simulatedClock()
  let isDown = false
  const records: ClusterRecords = {
    read: async (prefix) => {
      if (isDown) throw new PdDownError('PD is unreachable')
      return stored.read(prefix)
    },
    replace: stored.replace.bind(stored),
  }
  let seed = 1
  const node = (own = '') => new ClusterToken({ records, clock, random: seededRandom(seed++) }, own)
  return {
    clock,
    records,
    node,
    setDown: (value: boolean) => {
      isDown = value
    },
  }
}

const is = (text: string) => (token: string) => token === text

describe('the cluster token', () => {
  it('is the same on all nodes, whichever creates it', async () => {
    const { node, records } = cluster()
    const tokens = await Promise.all([node().current(), node().current(), node().current()])
    expect(new Set(tokens).size).toBe(1)
    expect(tokens[0]).toMatch(/^[0-9a-f]{32}$/)
    expect(await readToken(records, seededRandom(9))).toBe(tokens[0])
  })

  it('is accepted immediately, while a wrong one is rejected after a second', async () => {
    const { node, clock } = cluster()
    const one = node()
    const token = await one.current()
    expect(await one.find(is(token))).toBe(token)
    const wrong = one.find(is('wrong'))
    await clock.advance(999)
    expect(await Promise.race([wrong, Promise.resolve('pending')])).toBe('pending')
    await clock.advance(1)
    expect(await wrong).toBeUndefined()
    clock.assertIdle()
  })

  it('can be rotated: the new token works immediately, the old one for a few more seconds', async () => {
    const { node, clock, records } = cluster()
    const one = node()
    const old = await one.current()
    const next = await rotateToken(records, seededRandom(7))
    expect(next).not.toBe(old)
    expect(await clock.settle(one.find(is(next)), 2000)).toBe(next)
    const other = node()
    await other.current()
    await rotateToken(records, seededRandom(8))
    await clock.advance(5000)
    expect(await clock.settle(other.find(is(next)), 2000)).toBeUndefined()
  })

  it('stays cached while PD is unreachable', async () => {
    const { node, clock, setDown } = cluster()
    const one = node()
    const token = await one.current()
    setDown(true)
    await clock.advance(60_000)
    expect(await one.find(is(token))).toBe(token)
    await expect(node().find(is(token))).rejects.toThrow(PdDownError)
  })

  it('coexists with a configured token, which works without PD', async () => {
    const { node, setDown } = cluster()
    const one = node('0123456789abcdef')
    const token = await one.current()
    expect(await one.find(is(token))).toBe(token)
    setDown(true)
    expect(await node('0123456789abcdef').find(is('0123456789abcdef'))).toBe('0123456789abcdef')
  })
})

describe('the session cookie', () => {
  const now = Date.UTC(2026, 0, 1)
  const header = (token: string) => sessionCookie(token, now, false).split(';')[0]!

  it('is valid for a week, and only for its token', () => {
    const day = 24 * 60 * 60 * 1000
    expect(hasValidSession('one', header('one'), now + 6.9 * day)).toBe(true)
    expect(hasValidSession('one', header('one'), now + 7 * day)).toBe(false)
    expect(hasValidSession('two', header('one'), now)).toBe(false)
    // Two clusters on one host: the browser sends both cookies to each.
    expect(hasValidSession('two', `${header('one')}; other=1; ${header('two')}`, now)).toBe(true)
    expect(hasSessionCookie('other=1')).toBe(false)
  })

  it('cannot be extended, and does not contain the token', () => {
    const [name, ends, signed] = header('secret-token').split(/[=.]/) as [string, string, string]
    expect(hasValidSession('secret-token', `${name}=${ends}.${signed}`, now)).toBe(true)
    expect(hasValidSession('secret-token', `${name}=${Number(ends) + 1}.${signed}`, now)).toBe(false)
    for (const text of ['', name, `${name}=`, `${name}=.`, `${name}=${ends}.`]) {
      expect(hasValidSession('secret-token', text, now), text).toBe(false)
    }
    expect(header('secret-token')).not.toContain('secret-token')
  })

  it('is HttpOnly, SameSite and, with TLS, Secure', () => {
    expect(sessionCookie('one', now, false)).toMatch(/; Max-Age=604800; HttpOnly; SameSite=Strict$/)
    expect(sessionCookie('one', now, true)).toMatch(/; Secure$/)
  })
})
