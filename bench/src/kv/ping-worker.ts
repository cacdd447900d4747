// Sends HTTP/2 pings to a server, which answers them on its event loop. Each message from the parent thread is answered
// with the longest round trip since the previous one, in milliseconds.
import { connect } from 'node:http2'
import { parentPort, workerData } from 'node:worker_threads'

const session = connect(`http://${workerData}`)
let longestMs = 0
let isReportDue = false

function ping(): void {
  session.ping((error, roundTripMs) => {
    if (error) throw error
    longestMs = Math.max(longestMs, roundTripMs)
    if (isReportDue) {
      parentPort!.postMessage(longestMs)
      isReportDue = false
      longestMs = 0
    }
    setTimeout(ping, 2)
  })
}

session.once('connect', ping)
parentPort!.on('message', () => {
  isReportDue = true
})
