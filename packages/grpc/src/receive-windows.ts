/** Receive window of one stream. With HTTP/2's default of 64 KiB, the sender of a large message would wait for many round trips. */
export const streamWindowBytes = 1024 ** 2
/** Receive window of one connection. Larger than a stream's, so that unread streams do not block the others. */
export const connectionWindowBytes = 16 * 1024 ** 2
