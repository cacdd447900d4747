import type { ChannelSecurityOptions } from '@stratakv/core'

/** TLS flags of the commands that connect to a cluster, named as in TiKV's tools. */
export interface SecurityFlags {
  readonly caPath?: string
  readonly certPath?: string
  readonly keyPath?: string
}

/** Converts the flags to TLS options. Returns `undefined` for plaintext connections. */
export function toSecurityOptions({ caPath, certPath, keyPath }: SecurityFlags): ChannelSecurityOptions | undefined {
  if (caPath === undefined && certPath === undefined && keyPath === undefined) return undefined
  return {
    ...(caPath === undefined ? {} : { caPath }),
    ...(certPath === undefined ? {} : { certPath }),
    ...(keyPath === undefined ? {} : { keyPath }),
  }
}
