/* The tabs of a room can share the runs of an assignment: each simulates another one. */

import { z } from 'zod'
import { type RoomExtra, shownLessonSchema } from '../../cluster/index.ts'

/** What each tab announces: the index of the run that it simulates. */
const aboutSchema = z.object({ row: z.int().min(0).nullable() })

/** What the host announces: the assignment whose runs are shared, by its id or its encoded form. */
const planSchema = z.object({
  sharedRows: shownLessonSchema.pick({ id: true, code: true }).nullable(),
})

declare module '../../cluster/coordinator/plan.ts' {
  interface ExtraAbout extends z.output<typeof aboutSchema> {}
  interface ExtraPlan extends z.output<typeof planSchema> {}
}

export const classroomRoomExtra: RoomExtra = {
  about: { schema: aboutSchema, initial: { row: null } },
  plan: { schema: planSchema, initial: { sharedRows: null } },
}
