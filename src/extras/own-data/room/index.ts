/*
 * What the tabs of a room tell each other about their own data: how much they have, and never what
 * it is.
 */

import { z } from 'zod'
import type { HostRequest, RoomExtra, RunCoordinator } from '../../../cluster/index.ts'
import { findUserData, MIN_EXAMPLES, parseTableLayout, sum } from '../../../engine/index.ts'
import {
  type ColumnChoice,
  columnChoiceSchema,
  isCompatibleWithLayout,
} from '../tables/match-tables.ts'
import { outlineSchema } from '../tables/outline.ts'
import { modelRelayOf } from './model-relay.ts'
import {
  namingClass,
  pictureCountsSchema,
  removingClass,
  taughtClassesSchema,
} from './taught-classes.ts'

const count = z.int().min(0)

const about = z.object({
  /** Number of images that the tab has for each of the room's classes. */
  pictures: pictureCountsSchema,
  /**
   * Number of passages in the texts that the tab brings. Null until somebody there wants to bring
   * texts.
   */
  passages: count.nullable(),
  /** The table that the tab brings, and whether its browser can mask sums. */
  table: z.object({ outline: outlineSchema, canMask: z.boolean() }).nullable().default(null),
  /**
   * The tab asks for the sums of the room's tables (table-sums.ts). `about` is a hash of who takes
   * part with which columns.
   */
  asksSums: z
    .object({
      id: z.string().max(64),
      about: z.string().max(64),
      validation: z.object({ table: z.string().max(60_000), seed: z.int() }).optional(),
    })
    .nullable()
    .default(null),
  /**
   * Time in which the tab would learn from images of 64 x 64 pixels. Null until it has measured
   * that, which it does when a room begins to teach.
   */
  largePicturesSeconds: z.number().min(0).nullable(),
  /**
   * Whether the tab has the backbone. `busy`: it is getting it, or still embeds images. Undefined
   * for older tabs.
   */
  photos: z.enum(['missing', 'busy', 'ready']).optional(),
  /**
   * Whether the tab has the model of this finished run. Undefined for older tabs, which never say
   * so.
   */
  model: z.object({ run: z.string().max(64), has: z.boolean() }).nullish(),
})

const plan = z.object({
  classes: taughtClassesSchema,
  /** What is predicted from the tabs' tables, and from what; null until somebody chooses. */
  columns: columnChoiceSchema.nullable().default(null),
})

declare module '../../../cluster/coordinator/plan.ts' {
  interface ExtraAbout extends z.output<typeof about> {}
  interface ExtraPlan extends z.output<typeof plan> {}
}

const choosingColumns: HostRequest<{ columns: ColumnChoice }> = {
  schema: z.object({ columns: columnChoiceSchema }),
  doing: 'choose columns',
  answer: ({ columns }) => ({ columns }),
}

/**
 * Decides for the room what is predicted from its tables, and from which columns.
 * @throws RunRefused
 */
export const chooseColumns = (coordinator: RunCoordinator, columns: ColumnChoice): Promise<void> =>
  coordinator.askHost({ type: 'chooseColumns', columns })

export const ownDataInRoom: RoomExtra = {
  about: {
    schema: about,
    initial: {
      pictures: [],
      passages: null,
      table: null,
      asksSums: null,
      largePicturesSeconds: null,
      photos: 'missing',
      model: null,
    },
  },
  plan: { schema: plan, initial: { classes: [], columns: null } },
  requests: { nameClass: namingClass, removeClass: removingClass, chooseColumns: choosingColumns },
  hasDataFor(run, { pictures, passages, table }) {
    const brought = findUserData(run)?.presenceField
    if (brought !== 'table')
      return (
        (brought === 'pictures' ? sum(pictures.map(({ count }) => count)) : (passages ?? 0)) >=
        MIN_EXAMPLES
      )
    const layout = parseTableLayout(String(run.table))
    return table !== null && layout !== null && isCompatibleWithLayout(table.outline, layout)
  },
  open: modelRelayOf,
}
