const maxBufferedChars = 64 * 1024

/**
 * Writes large output to a pipe with backpressure. `isClosed` becomes true when the reader closes the pipe, as `head`
 * does.
 */
export class BufferedOutput {
  readonly #stream: NodeJS.WritableStream
  #buffer = ''
  #isClosed = false

  constructor(stream: NodeJS.WritableStream) {
    this.#stream = stream
    stream.once('error', () => {
      this.#isClosed = true
    })
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  async write(text: string): Promise<void> {
    this.#buffer += text
    if (this.#buffer.length >= maxBufferedChars) await this.flush()
  }

  async flush(): Promise<void> {
    const text = this.#buffer
    this.#buffer = ''
    if (text === '' || this.#isClosed) return
    await new Promise<void>((resolve) => {
      this.#stream.write(text, (error) => {
        if (error) this.#isClosed = true
        resolve()
      })
    })
  }
}
