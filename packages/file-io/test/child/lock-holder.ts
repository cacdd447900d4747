// Takes the lock named on the command line and prints that it has it. With the argument `stay` the process then waits
// to be killed. Without it, the process must exit by itself, because a held lock must not keep it alive.
import { createNodeFileSystem } from '@stratakv/file-io'

const [path, what] = process.argv.slice(2)
await createNodeFileSystem().lock(path!)
process.stdout.write('locked\n')
if (what === 'stay') process.stdin.resume()
