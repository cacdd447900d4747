import { gunzipSync, inflateSync, type ZlibOptions } from 'node:zlib'
import { RpcStatusError, rpcStatus } from '@stratakv/core'
import { overLimit } from '@stratakv/core/internal'
import type { Decompress } from './message-frames.ts'

/** Value of `grpc-accept-encoding`: the encodings that {@link decompressorFor} supports. */
export const acceptedEncodings = 'identity,deflate,gzip'

/**
 * Returns the decompressor for a `grpc-encoding`, or `undefined` if it is not supported. Decompression is synchronous
 * to preserve message order; it takes about as long as decoding the message.
 */
export function decompressorFor(encoding: string | undefined): Decompress | undefined {
  switch (encoding) {
    case undefined:
    case 'identity':
      return rejectCompressed
    case 'gzip':
      return unzipWith(gunzipSync)
    case 'deflate':
      return unzipWith(inflateSync)
    default:
      return undefined
  }
}

/** The decompressor for calls that did not negotiate a `grpc-encoding`. It always throws. */
export const rejectCompressed: Decompress = () => {
  throw new RpcStatusError(rpcStatus.internal, 'received a compressed message without a grpc-encoding')
}

function unzipWith(unzip: (bytes: Uint8Array, options: ZlibOptions) => Buffer): Decompress {
  return (message, maxBytes) => {
    try {
      // zlib does not accept 0 as a limit.
      return unzip(message, { maxOutputLength: Math.max(maxBytes, 1) })
    } catch (cause) {
      const { code, message: detail } = cause as NodeJS.ErrnoException
      throw code === 'ERR_BUFFER_TOO_LARGE'
        ? overLimit(
            'request-size',
            new RpcStatusError(
              rpcStatus.resourceExhausted,
              `decompressed message exceeds the limit of ${maxBytes} bytes`,
            ),
          )
        : new RpcStatusError(rpcStatus.internal, `failed to decompress message: ${detail}`, { cause })
    }
  }
}
