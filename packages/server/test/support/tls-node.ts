import { request as httpsRequest } from 'node:https'
import { type ConfigInput, defaultModules, type Module, StorageNode } from '@stratakv/server'
import { certificateDirectory, createAuthority } from '../../../grpc/test/certificates.ts'
import { anyPorts } from './test-node.ts'

export type TlsNode = Awaited<ReturnType<typeof serveTlsNode>>

/** Serves an in-memory node over mutual TLS. It allows only the common name of the certificate `client`. */
export async function serveTlsNode(config: ConfigInput = {}, modules: readonly Module[] = defaultModules()) {
  const directory = await certificateDirectory()
  const authority = await createAuthority('node test')
  const caPath = await directory.write('ca.pem', authority.cert)
  const own = await authority.issue({ name: 'node' })
  const server = {
    'security.ca-path': caPath,
    'security.cert-path': await directory.write('node.pem', own.cert),
    'security.key-path': await directory.write('node.key', own.key),
  }
  const theirs = await authority.issue({ name: 'app' })
  const client = {
    ...theirs,
    caPath,
    certPath: await directory.write('app.pem', theirs.cert),
    keyPath: await directory.write('app.key', theirs.key),
  }
  const node = await StorageNode.open({
    defaultApiVersion: 1,
    config: { ...anyPorts, ...server, 'storage.engine': 'memory', 'security.cert-allowed-cn': ['app'], ...config },
    modules,
  })
  /** @param options of `https.request`, such as the client's certificate */
  const get = (address: string, path: string, options: object) =>
    new Promise<{ status: number | undefined; text: string }>((resolve, reject) => {
      const [host, port] = address.split(':')
      httpsRequest({ host, port, path, ca: authority.cert, agent: false, ...options }, (response) => {
        let text = ''
        response.setEncoding('utf8').on('data', (part) => {
          text += part
        })
        response.on('end', () => resolve({ status: response.statusCode, text }))
      })
        .on('error', reject)
        .end()
    })
  return {
    directory,
    authority,
    server,
    client,
    node,
    get,
    endpoints: await node.serve(),
    async close() {
      await node.close()
      await directory.remove()
    },
  }
}
