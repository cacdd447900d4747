const anyPort = '127.0.0.1:0'

/** Configuration of an in-memory node that listens on ephemeral ports. */
export const memoryNodeConfig = {
  'storage.engine': 'memory',
  'storage.api-version': 1,
  'server.addr': anyPort,
  'embedded-pd.addr': anyPort,
} as const
