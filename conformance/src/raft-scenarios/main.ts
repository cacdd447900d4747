// npm run test:raft-scenarios -- DIRECTORY...
import { fileURLToPath } from 'node:url'
import { runScenarioFiles } from './scenario-files.ts'

/** Default location of etcd's scenario files, next to this checkout. They are not part of this repository. */
const sharedDirectory = fileURLToPath(new URL('../../../../shared/conformance/etcd-raft', import.meta.url))

process.exitCode = await runScenarioFiles(process.argv.slice(2), sharedDirectory)
