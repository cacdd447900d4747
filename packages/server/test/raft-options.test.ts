import { GiB, MiB } from '@stratakv/core'
import { defaultRaftStoreOptions } from '@stratakv/raftstore'
import { ConfigValueError, configSchema } from '@stratakv/server'
import { expect, it } from 'vitest'
import { readToml } from '../src/config/config-schema.ts'
import { pdConfigOverrides, raftEngineOptions, raftStoreOptions } from '../src/config/raft-options.ts'

it('a standalone RaftStore has the same default options as a node', () => {
  const store = { storeId: 1, snapshotDirectory: '/snapshots' }
  expect(raftStoreOptions(configSchema().complete(), store)).toEqual({ ...defaultRaftStoreOptions, ...store })
})

it('the Raft log is limited to 1/16 of the disk, in files small enough to purge', () => {
  const sizesOn = (diskBytes: number) => {
    const { purgeThreshold, targetFileSize } = raftEngineOptions(configSchema().complete(), '/log', diskBytes)
    return { purgeThreshold, targetFileSize }
  }
  expect(sizesOn(GiB(4))).toEqual({ purgeThreshold: GiB(4) / 16, targetFileSize: MiB(64) })
  expect(sizesOn(MiB(128))).toEqual({ purgeThreshold: MiB(128) / 16, targetFileSize: MiB(2) })
  expect(sizesOn(GiB(1000)), 'the maximum').toEqual({ purgeThreshold: GiB(10), targetFileSize: MiB(128) })
  expect(sizesOn(MiB(16)), 'the minimum').toEqual({ purgeThreshold: MiB(2), targetFileSize: MiB(0.5) })
})

it("an explicit leader schedule limit applies even if it equals PD's default", () => {
  const limitOf = (text: string) =>
    pdConfigOverrides(configSchema().check(readToml('test.toml', `[schedule]\n${text}`)).config).leaderScheduleLimit
  expect(limitOf('leader-schedule-limit = 4')).toBe(4)
  expect(limitOf('leader-schedule-limit = "auto"')).toBe(undefined)
  expect(limitOf('')).toBe(undefined)
  expect(() => limitOf('leader-schedule-limit = -1')).toThrow(ConfigValueError)
})
