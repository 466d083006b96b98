/* The extras' work for a page's short-lived threads, by the name that `connectJobGroup` takes. */

import type { JobGroups } from '../app/api/threads.ts'

export const extraJobs: JobGroups = {
  'own-data': () => import('./own-data/page/jobs.ts'),
  models: () => import('./models/page/jobs.ts'),
  experiments: () => import('./experiments/page/leaderboard/jobs.ts'),
  measure: () => import('./measure/device/jobs.ts'),
}
