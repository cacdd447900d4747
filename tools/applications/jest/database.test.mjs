// With --experimental-vm-modules, all packages run inside Jest's sandbox.
import { afterEach, expect, jest, test } from '@jest/globals'
import { open, VersionMismatchError } from '@stratakv/kv'
import { Queue } from '@stratakv/kv/queue'
import { structuredCodec } from '@stratakv/kv/structured'
import suite from './suite.cjs'

suite({ open, VersionMismatchError, Queue, structuredCodec, test, expect, afterEach, timers: jest })
