/* What follows from a graph that the user has brought. */

import { ownGraphOf } from '../../topology/index.ts'
import type { Stage } from '../layers.ts'

/** There is a worker for each node. Whoever chooses another number is told so by a constraint. */
export const ownWorkers: Stage = ({ run, chosen }) => {
  const workers = ownGraphOf(run)?.links.length
  return [Boolean(workers) && !('workers' in chosen) && { origin: 'implied', values: { workers } }]
}
