// These take about 10 ms to load, and an embedded database that no other process opens needs none of them.

export const nodeHttp = () => process.getBuiltinModule('node:http')
export const nodeHttp2 = () => process.getBuiltinModule('node:http2')
export const nodeTls = () => process.getBuiltinModule('node:tls')
