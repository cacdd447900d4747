import { memoryLocksCompliance } from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'
import { plainMemoryLocks } from '../src/plain-memory-locks.ts'

memoryLocksCompliance(
  { describe, it, expect },
  { create: () => ({ locks: plainMemoryLocks({ maxLockCount: 100 }), overflowCount: 101 }) },
)
