import { textResponse } from '@stratakv/core'
import { defineModule } from '@stratakv/server'

/** The smallest module that makes a node open its status port. */
export const statusRoute = defineModule({
  name: 'status-route',
  setup: (node) => node.route({ method: 'GET', path: '/ping', handle: () => textResponse(200, '') }),
})
