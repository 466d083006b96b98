/*
 * The extras' screens, views and file types, for the page. Parts in the same place appear in this
 * order.
 */

import type { PageExtra } from '../app/api/lab.ts'
import { classroomPage } from './classroom/page.tsx'
import { experimentsPage } from './experiments/page/index.tsx'
import { modelsPage } from './models/page/index.tsx'
import { ownDataPage } from './own-data/page/index.tsx'

export const pageExtras: readonly PageExtra[] = [
  ownDataPage,
  modelsPage,
  experimentsPage,
  classroomPage,
]
