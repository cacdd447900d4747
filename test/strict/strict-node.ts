import { connect } from '@stratakv/client/grpc'
import { strictMode } from '@stratakv/fault-injection'
import { type ConfigInput, defaultModules } from '@stratakv/server'
import { serveTestNode } from '../../packages/server/test/support/test-node.ts'

/** Serves a node in strict mode, and connects a client to it over gRPC. */
export async function serveStrictNode(apiVersion: 1 | 2, config: ConfigInput = {}) {
  const strict = strictMode()
  const served = await serveTestNode(
    { 'storage.api-version': apiVersion, 'cdc.min-ts-interval': 10, ...config },
    { modules: [...defaultModules(), strict] },
  )
  const endpoints = [served.endpoints.pd]
  const connectTo = (keyspace = apiVersion === 2 ? 'DEFAULT' : undefined) => connect({ pd: endpoints, keyspace })
  const client = await connectTo()
  const dispose = () => client.close().finally(() => served[Symbol.asyncDispose]())
  const { triggeredRules } = served.node.module(strict)
  return {
    ...served,
    cluster: { endpoints },
    client,
    connectTo,
    triggeredRules,
    dispose,
    [Symbol.asyncDispose]: dispose,
  }
}
