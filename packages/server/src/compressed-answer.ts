import { promisify } from 'node:util'
import { constants, gzip } from 'node:zlib'
import { type HttpAnswer, KiB } from '@stratakv/core'

/** Compressing a smaller answer saves less time than it takes. */
const maxPlainBytes = KiB(4)

/** Runs on a thread of libuv, so the event loop goes on meanwhile. */
const zip = promisify(gzip)

/**
 * Compresses a long text if the client accepts gzip, as browsers and Prometheus do. The heat map of 5 weeks has 10 MB.
 *
 * @param accepted the request's header `accept-encoding`
 */
export async function compressedAnswer(answer: HttpAnswer, accepted = ''): Promise<HttpAnswer> {
  const { body, contentType, headers } = answer
  const isText = /^(text\/|application\/json\b)/.test(contentType)
  if (!isText || body.length <= maxPlainBytes || headers?.['content-encoding'] || !acceptsGzip(accepted)) return answer
  return {
    ...answer,
    // The fastest level: the others take several times as long for a text that is a little shorter.
    body: await zip(body, { level: constants.Z_BEST_SPEED }),
    headers: { ...headers, 'content-encoding': 'gzip', vary: 'accept-encoding' },
  }
}

/** False also when the client names gzip with the weight 0, which means never. */
function acceptsGzip(accepted: string): boolean {
  return accepted.split(',').some((coding) => /^\s*gzip\s*(;|$)/.test(coding) && !/;\s*q=0(\.0*)?\s*$/.test(coding))
}
