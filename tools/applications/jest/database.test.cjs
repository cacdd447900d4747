// Jest's defaults: CommonJS, and no configuration.
const { open, VersionMismatchError } = require('@stratakv/kv')
const { Queue } = require('@stratakv/kv/queue')
const { structuredCodec } = require('@stratakv/kv/structured')

require('./suite.cjs')({ open, VersionMismatchError, Queue, structuredCodec, test, expect, afterEach, timers: jest })
