import { afterEach, expect, test, vi } from 'vitest'
import suite from './suite.cjs'

// As in a setup file: the timers are fake before the packages load.
vi.useFakeTimers()
const { open, VersionMismatchError } = await import('@stratakv/kv')
const { Queue } = await import('@stratakv/kv/queue')
const { structuredCodec } = await import('@stratakv/kv/structured')

suite({ open, VersionMismatchError, Queue, structuredCodec, test, expect, afterEach, timers: vi })
