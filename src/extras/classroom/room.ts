/* The tabs of a room can share the runs of an assignment: each simulates another one. */

import { z } from 'zod'
import { type RoomExtra, shownLesson } from '../../cluster/index.ts'

/** Number of the run that the tab simulates. Older tabs do not have it. */
const about = z.object({ row: z.int().min(0).nullable().default(null) })

/** The assignment whose runs are shared, as a lesson in a link. Older hosts do not have it. */
const plan = z.object({
  sharedRows: shownLesson.pick({ id: true, code: true }).nullable().default(null),
})

declare module '../../cluster/coordinator/plan.ts' {
  interface ExtraAbout extends z.output<typeof about> {}
  interface ExtraPlan extends z.output<typeof plan> {}
}

export const classroomInRoom: RoomExtra = {
  about: { schema: about, initial: { row: null } },
  plan: { schema: plan, initial: { sharedRows: null } },
}
