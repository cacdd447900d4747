import { type MethodBinding, RpcStatusError, rpcStatus, streaming, unary } from '@stratakv/core'
import { healthMethods } from '@stratakv/proto'
import { HealthCheckResponse_ServingStatus as Status } from '@stratakv/proto/health'

/**
 * The grpc.health.v1.Health service for the server as a whole (service name `""`). client-go and client-java probe
 * every address with it, and client-java never switches to a leader that fails the probe. The status is always SERVING;
 * clients detect a stopped server by its closed connection.
 */
export function healthService(): MethodBinding[] {
  return [
    unary(healthMethods.check, ({ service }) => {
      if (service !== '') throw new RpcStatusError(rpcStatus.notFound, `unknown service ${service}`)
      return { status: Status.SERVING }
    }),
    streaming(healthMethods.watch, (stream) => {
      stream.onMessage(({ service }) => {
        stream.write({ status: service === '' ? Status.SERVING : Status.SERVICE_UNKNOWN })
      })
    }),
  ]
}
