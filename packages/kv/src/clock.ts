import { embeddedClock } from '@stratakv/core/internal'

/** Nothing but `keepAlive` keeps the process alive. `Date` is named here because under Jest only this package sees the test's. */
export const clock = embeddedClock(() => Date)
