import type { FrameClient } from './frame-client.ts'
import type { WireServer } from './wire-servers.ts'

/** One way in which a call or a connection ends. */
export interface Scenario {
  readonly name: string
  run(client: FrameClient, server: WireServer): Promise<void>
  /** Makes grpc-go send keepalive pings. Our server always does. */
  readonly needsKeepalive?: boolean
}
