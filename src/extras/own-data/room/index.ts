/*
 * What the tabs of a room tell each other about their own data: counts and column names, but never
 * the examples. `about` is what each tab publishes about itself, and the `plan` is the shared state
 * that the host writes. All keys here are sent between tabs.
 */

import { z } from 'zod'
import type { HostRequest, RoomExtra, RunCoordinator } from '../../../cluster/index.ts'
import { findUserData, MIN_EXAMPLES, parseTableLayout, sum } from '../../../engine/index.ts'
import {
  type ColumnChoice,
  columnChoiceSchema,
  isCompatibleWithLayout,
} from '../tables/column-choice.ts'
import { outlineSchema } from '../tables/outline.ts'
import { getModelRelay } from './model-relay.ts'
import {
  imageCountsSchema,
  nameClassRequest,
  removeClassRequest,
  taughtClassesSchema,
} from './taught-classes.ts'

const countSchema = z.int().min(0)

const aboutSchema = z.object({
  /** The rounded total of the tab's images in the room's classes. */
  pictures: imageCountsSchema,
  /**
   * Rounded number of passages (training sequences) in the tab's texts. Null until its user chooses to
   * train on own texts.
   */
  passages: countSchema.nullable(),
  /** The schema of the tab's table (tables/schema.ts). */
  table: z.object({ outline: outlineSchema }).nullable(),
  /**
   * Set while the tab requests the column statistics of the room's tables (table-sums.ts). `about`
   * is a hash of the participants and their columns. `rho` is the privacy cost of all answers
   * together; without it, they have no noise.
   */
  asksSums: z
    .object({
      id: z.string().max(64),
      about: z.string().max(64),
      rho: z.number().min(1e-9).optional(),
      onlyAsks: z.boolean().optional(),
      images: z.boolean().optional(),
      validation: z.object({ table: z.string().max(60_000), seed: z.int() }).optional(),
    })
    .nullable(),
  /**
   * The estimated time for the tab to train on images of 64 x 64 pixels. Null until it has measured
   * that, which it does when the room begins to collect images.
   */
  largePicturesSeconds: z.number().min(0).nullable(),
  /**
   * Whether the tab has the pretrained backbone. `busy`: it is downloading it, or still embeds
   * images.
   */
  backbone: z.enum(['missing', 'busy', 'ready']),
  /** The id of the finished run whose model the tab has. */
  modelOfRun: z.string().max(64).nullable(),
})

const planSchema = z.object({
  classes: taughtClassesSchema,
  /** The target and the feature columns of the tabs' tables; null until somebody chooses. */
  columns: columnChoiceSchema.nullable(),
})

declare module '../../../cluster/coordinator/plan.ts' {
  interface ExtraAbout extends z.output<typeof aboutSchema> {}
  interface ExtraPlan extends z.output<typeof planSchema> {}
}

const chooseColumnsRequest: HostRequest<{ columns: ColumnChoice }> = {
  schema: z.object({ columns: columnChoiceSchema }),
  actionName: 'choose columns',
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
    schema: aboutSchema,
    initial: {
      pictures: [],
      passages: null,
      table: null,
      asksSums: null,
      largePicturesSeconds: null,
      backbone: 'missing',
      modelOfRun: null,
    },
  },
  plan: { schema: planSchema, initial: { classes: [], columns: null } },
  requests: {
    nameClass: nameClassRequest,
    removeClass: removeClassRequest,
    chooseColumns: chooseColumnsRequest,
  },
  hasDataFor(run, { pictures, passages, table }) {
    const presenceField = findUserData(run)?.presenceField
    if (presenceField === 'pictures') return sum(pictures.map(({ count }) => count)) >= MIN_EXAMPLES
    if (presenceField !== 'table') return (passages ?? 0) >= MIN_EXAMPLES
    const layout = parseTableLayout(String(run.table))
    return table !== null && layout !== null && isCompatibleWithLayout(table.outline, layout)
  },
  open: getModelRelay,
}
