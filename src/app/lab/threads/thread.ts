import { serveThread } from '../../../cluster/index.ts'
import { browserDatasets } from '../../../engine/index.ts'
import type { PageThreadStart } from './cores.ts'

// A thread that computes some of the simulated workers of a tab.
self.onmessage = ({ data: { port, datasetsUrl } }: MessageEvent<PageThreadStart>) => serveThread(port, browserDatasets(datasetsUrl))
