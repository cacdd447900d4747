import { noMemoryLocks, noopWaiterManager, noTelemetry, unlimitedAdmission } from '@stratakv/core'
import {
  memoryLocksCompliance,
  telemetryCompliance,
  waiterManagerCompliance,
  writeAdmissionCompliance,
} from '@stratakv/core/compliance'
import { describe, expect, it } from 'vitest'

const t = { describe, it, expect }
/** These implementations use no clock. */
const timeless = { now: () => 0, advance: async () => {} }

telemetryCompliance(t, { create: () => ({ telemetry: noTelemetry() }) })
writeAdmissionCompliance(t, { create: () => ({ admission: unlimitedAdmission(), ...timeless }) })
memoryLocksCompliance(t, { create: () => ({ locks: noMemoryLocks() }) })
waiterManagerCompliance(t, { create: () => ({ waits: noopWaiterManager(), ...timeless }) })
