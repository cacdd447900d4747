import { gunzipSync, inflateSync, type ZlibOptions } from 'node:zlib'
import { RpcStatusError, rpcStatus } from '@stratakv/core'
import type { Decompress } from './message-frames.ts'

/** Value of `grpc-accept-encoding`: the compressions that {@link decompressorOf} knows. */
export const acceptedEncodings = 'identity,deflate,gzip'

/**
 * What undoes a compression, by its name in `grpc-encoding`. It works at once and not on another thread, so that messages keep their order;
 * this takes about as long as decoding the message.
 */
export function decompressorOf(encoding: string | undefined): Decompress {
  switch (encoding) {
    case undefined:
    case 'identity':
      return refuseCompressed
    case 'gzip':
      return unzipWith(gunzipSync)
    case 'deflate':
      return unzipWith(inflateSync)
    default:
      return () => {
        throw new RpcStatusError(rpcStatus.unimplemented, `messages compressed with ${encoding} cannot be read`)
      }
  }
}

/** For messages that must not be compressed, because no `grpc-encoding` was agreed on. */
export const refuseCompressed: Decompress = () => {
  throw new RpcStatusError(rpcStatus.internal, 'a compressed message came, and no compression was agreed on')
}

function unzipWith(unzip: (bytes: Uint8Array, options: ZlibOptions) => Buffer): Decompress {
  return (message, maxBytes) => {
    try {
      // zlib does not accept 0 as a limit.
      return unzip(message, { maxOutputLength: Math.max(maxBytes, 1) })
    } catch (cause) {
      const { code, message: detail } = cause as NodeJS.ErrnoException
      throw code === 'ERR_BUFFER_TOO_LARGE'
        ? new RpcStatusError(rpcStatus.resourceExhausted, `a message has more than the ${maxBytes} bytes allowed`)
        : new RpcStatusError(rpcStatus.internal, `a message cannot be decompressed: ${detail}`, { cause })
    }
  }
}
