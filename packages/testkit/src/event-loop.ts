/**
 * Resolves once all promises that are not waiting for a timer, a file or a socket have settled. It waits for one event
 * loop iteration, which drains the microtask queue; a fixed number of `await`s could stop in the middle of a long
 * promise chain.
 */
export function flushPromises(): Promise<void> {
  if (typeof setImmediate === 'function') return new Promise((resolve) => setImmediate(resolve))
  // Browsers have no setImmediate. There, a MessageChannel is the fastest way to wait for an event loop iteration.
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel()
    port1.addEventListener('message', () => {
      port1.close()
      resolve()
    })
    port1.start()
    port2.postMessage(undefined)
  })
}
