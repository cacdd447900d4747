import { jsonResponse, ServerIsBusyError, StrataError } from '@stratakv/core'
import { defineModule, keyTypes } from '@stratakv/server'
import type { Plugin } from '../../src/node-modules.ts'

class GreetingError extends StrataError {
  readonly code = 'SAMPLE_GREETING'
}

const counts = { puts: 0, rejectedWrites: 0 }

const greeter = defineModule({
  name: 'greeter',
  config: {
    'greeter.loud': keyTypes.flag(false, 'Greets loudly.'),
    'greeter.language': keyTypes.oneOf('en', ['en', 'de', 'none'], 'Language of the greeting.'),
  },
  setup(node) {
    const language = node.config.current['greeter.language']
    if (language === 'none') throw new GreetingError('cannot greet without a language')
    node.route({
      method: 'GET',
      path: '/greeting',
      port: 'all',
      handle: () => jsonResponse(200, { language, ...counts }),
    })
    node.intercept({
      command:
        (next, { path }) =>
        (request, call) => {
          if (path.endsWith('/RawPut') && ++counts.puts === 1) throw new ServerIsBusyError('the greeter is busy')
          return next(request, call)
        },
    })
  },
})

/** The tests bundle this file, so that it has its own copy of the packages, as an installed plugin does. */
export const plugin: Plugin = {
  modules: [greeter],
  schedulers: [{ name: 'idle-scheduler', kind: 'leader', plan: () => [] }],
  parts: {
    flowControl: () => ({
      admit() {
        if (counts.rejectedWrites > 0) return 'admitted'
        counts.rejectedWrites++
        throw new ServerIsBusyError('the first write is rejected')
      },
      charge: () => 'charged',
      refund() {},
    }),
  },
}
