import { flowControlPage } from '../flow-control/flow-control-page.tsx'
import { keyVisualizerPage } from '../key-visualizer/key-visualizer-page.tsx'
import { dataPage } from '../keys/data-page.tsx'
import { memoryPage } from '../memory/memory-page.tsx'
import { overviewPage } from '../overview/overview-page.tsx'
import { profilesPage } from '../profiles/profiles-page.tsx'
import { slowLogPage } from '../slow/slow-log-page.tsx'
import { storesPage } from '../stores/stores-page.tsx'
import { transactionsPage } from '../transactions/transactions-page.tsx'
import type { Page } from './page.ts'

/** All pages in menu order. The first one is the default. */
export const pages: readonly Page[] = [
  overviewPage,
  storesPage,
  keyVisualizerPage,
  slowLogPage,
  profilesPage,
  memoryPage,
  transactionsPage,
  flowControlPage,
  dataPage,
]
