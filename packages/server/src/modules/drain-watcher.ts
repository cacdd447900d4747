import { DrainWatcher } from '@stratakv/client/internal/pd-http'
import { defineModule, type Module } from '../contracts/module.ts'

/** The module `drain-watcher` ends the leader eviction of `stratakv drain` once the store has restarted. */
export function drainWatcher(): Module<void> {
  return defineModule({
    name: 'drain-watcher',
    setup({ clock, logger, pdHttp: pd, onStart, onServe, defer }) {
      onStart((store) =>
        onServe(() => {
          const watcher = new DrainWatcher({ clock, logger, pd }, store)
          defer(() => watcher.close())
        }),
      )
    },
  })
}
