import { CONFIG_VERSION } from '../../../../engine/index.ts'
import { type Lesson, parseLesson } from '../schema.ts'
import { attacker } from './attacker.ts'
import { clientDrift } from './client-drift.ts'
import { compression } from './compression.ts'
import { federatedAssignment } from './federated-assignment.ts'
import { goodStart } from './good-start.ts'
import { gossip } from './gossip.ts'
import { gradientTracking } from './gradient-tracking.ts'
import { inventGossip } from './invent-gossip.ts'
import { megabyte } from './megabyte.ts'
import { misbehavingTabs } from './misbehaving-tabs.ts'
import { momentum } from './momentum.ts'
import { nonIid } from './non-iid.ts'
import { participation } from './participation.ts'
import { privacy } from './privacy.ts'
import { secret } from './secret.ts'
import { thousandPhones } from './thousand-phones.ts'
import { writing } from './writing.ts'

const library = [
  gossip,
  nonIid,
  clientDrift,
  momentum,
  gradientTracking,
  inventGossip,
  compression,
  megabyte,
  goodStart,
  participation,
  thousandPhones,
  misbehavingTabs,
  attacker,
  privacy,
  writing,
  secret,
  federatedAssignment,
]

let parsed: readonly Lesson[] | null = null

/** The lessons of the lab. Later ones build on earlier ones. Most pages open none, so they are only parsed when somebody asks for them. */
export function allLessons(): readonly Lesson[] {
  parsed ??= library.map((lesson) => parseLesson({ version: CONFIG_VERSION, ...lesson }))
  return parsed
}

export const findLesson = (id: string): Lesson | undefined => allLessons().find((lesson) => lesson.id === id)
