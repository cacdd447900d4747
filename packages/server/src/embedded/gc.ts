import type { GcCoordinator } from '@stratakv/storage'
import { internalsOf } from '../contracts/internal-store.ts'
import { defineModule, type Module } from '../contracts/module.ts'
import { createCoordinator, createWorker, reportBlockedGc } from '../modules/gc-components.ts'
import { gcKeys } from '../modules/gc-keys.ts'
import { holdGcAfterStaleTime } from './database-time.ts'
import { EmbeddedGcSchedule } from './gc-schedule.ts'

/** The module `gc` of an embedded database, which runs on an {@link EmbeddedGcSchedule}. */
export function embeddedGc(): Module<void> {
  return defineModule({
    name: 'gc',
    config: gcKeys,
    setup(node) {
      let coordinator: GcCoordinator | undefined
      reportBlockedGc(node, () => coordinator)
      node.beforeStart((opened) => holdGcAfterStaleTime(internalsOf(opened), node.config.current['gc.life-time']))

      node.onStart((started) => {
        const store = internalsOf(started)
        const worker = createWorker(node, store)
        // The only store rejects reads below the safe point as soon as it has read it.
        coordinator = createCoordinator(node, store, { noticeMs: 0 })
        const schedule = new EmbeddedGcSchedule({ node, store, embedded: store.embedded!, coordinator, worker })
        node.defer(() => schedule.close())
      })
    },
  })
}
