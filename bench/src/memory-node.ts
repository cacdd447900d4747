const anyPort = '127.0.0.1:0'

/** Configuration of a node that keeps nothing on disk and listens on any free ports. */
export const memoryNodeConfig = {
  'storage.engine': 'memory',
  'server.addr': anyPort,
  'embedded-pd.addr': anyPort,
  'server.status-addr': anyPort,
} as const
