// node --require THIS: turns a warning into an uncaught exception, unless the program expects it by listening for warnings.
// It is also appended to the file STRATA_WARNINGS_FILE, because a test may not notice that a child process has crashed.
const { appendFileSync } = require('node:fs')

const ownListenerCount = process.listenerCount('warning') + 1
// This listener must run first, because one from `once` is removed when it is called.
process.prependListener('warning', (warning) => {
  if (process.listenerCount('warning') > ownListenerCount) return
  appendFileSync(process.env.STRATA_WARNINGS_FILE, `unexpected warning in ${process.argv[1]}: ${warning.stack}\n`)
  throw warning
})
