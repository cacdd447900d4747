import { FileIoError, RegionNotFoundError, RpcStatusError, rpcStatus, WriteOutcomeUnknownError } from '@stratakv/core'
import { rawKeyTooLargeError } from '@stratakv/storage'
import { describe, expect, it } from 'vitest'
import { createCommandRunner } from '../src/error-mapping.ts'

const failures = { region: () => 'region error', command: () => 'command error' }

describe('createCommandRunner', () => {
  it('fails the call for a write with an undetermined outcome', async () => {
    const incidents: unknown[] = []
    const response = createCommandRunner((error) => incidents.push(error))
    const cause = new FileIoError('/data/kv', 'write', 'EIO')
    for (const [unknown, status] of [
      [new WriteOutcomeUnknownError(1, 'failure', { cause }), rpcStatus.unknown],
      [new WriteOutcomeUnknownError(1, 'replica-gone'), rpcStatus.unknown],
      [new WriteOutcomeUnknownError(1, 'deadline'), rpcStatus.deadlineExceeded],
    ] as const) {
      const outcome = await Promise.resolve(response(failures, () => Promise.reject(unknown))).catch((error) => error)
      expect(outcome).toBeInstanceOf(RpcStatusError)
      expect(outcome).toMatchObject({ status, cause: unknown })
    }
    expect(incidents).toEqual([cause])
  })

  it('returns a response for a write that definitely failed', async () => {
    const response = createCommandRunner(() => {})
    expect(await response(failures, () => Promise.reject(rawKeyTooLargeError(9000, 8192)))).toBe('command error')
    expect(await response(failures, () => Promise.reject(new RegionNotFoundError(7)))).toBe('region error')
  })
})
