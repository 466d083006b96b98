import { type Lesson, type LessonInput, parseLesson } from '../schema.ts'
import { attacker } from './attacker.ts'
import { clientDrift, clientDriftOnCifar } from './client-drift.ts'
import { compression } from './compression.ts'
import { legacyCompressionLesson } from './compression-1.ts'
import { federatedAssignment } from './federated-assignment.ts'
import { goodStart } from './good-start.ts'
import { gossip } from './gossip.ts'
import { gradientTracking, gradientTrackingOnCifar } from './gradient-tracking.ts'
import { legacyTrackingLessons } from './gradient-tracking-1.ts'
import { inventGossip } from './invent-gossip.ts'
import { megabyte } from './megabyte.ts'
import { misbehavingTabs } from './misbehaving-tabs.ts'
import { momentum, momentumOnCifar } from './momentum.ts'
import { nonIid, nonIidOnCifar } from './non-iid.ts'
import { cifarIdOf } from './on-cifar.ts'
import { participation } from './participation.ts'
import { personalization } from './personalization.ts'
import { privacy } from './privacy.ts'
import { secret } from './secret.ts'
import { skewAndCure, skewAndCureOnCifar } from './skew-and-cure.ts'
import { legacySkewLessons } from './skew-and-cure-1.ts'
import { thousandPhones } from './thousand-phones.ts'
import { writing } from './writing.ts'

const library = [
  gossip,
  nonIid,
  skewAndCure,
  clientDrift,
  momentum,
  gradientTracking,
  inventGossip,
  compression,
  megabyte,
  goodStart,
  personalization,
  participation,
  thousandPhones,
  misbehavingTabs,
  attacker,
  privacy,
  writing,
  secret,
  federatedAssignment,
]

/** Most pages open no lesson, so they are only parsed when somebody asks for them. */
function parseOnDemand(lessons: readonly LessonInput[]): () => readonly Lesson[] {
  let parsed: readonly Lesson[] | null = null
  return () => {
    // Their texts describe results that were measured with the defaults of settings version 6.
    parsed ??= lessons.map((lesson) => parseLesson({ version: 6, ...lesson }))
    return parsed
  }
}

/** The lessons of the lab. Later ones build on earlier ones. */
export const allLessons = parseOnDemand(library)

/** These take the place of their lessons where CIFAR-10 is at hand. */
export const cifarEditions = parseOnDemand([
  nonIidOnCifar,
  skewAndCureOnCifar,
  clientDriftOnCifar,
  momentumOnCifar,
  gradientTrackingOnCifar,
])

/** No menu lists these, but links to them still work. */
const formerEditions = parseOnDemand([
  ...legacyTrackingLessons,
  legacyCompressionLesson,
  ...legacySkewLessons,
])

export const findLesson = (id: string): Lesson | undefined =>
  [...allLessons(), ...cifarEditions(), ...formerEditions()].find((lesson) => lesson.id === id)

/**
 * Returns the lesson's edition for CIFAR-10 if it has one and the data set is at hand, and
 * otherwise the lesson.
 */
export const editionOf = (lesson: Lesson, hasCifar: boolean): Lesson =>
  (hasCifar && findLesson(cifarIdOf(lesson.id))) || lesson

/** The lesson to which the first screen leads. */
export const storyLesson = (): Lesson => allLessons()[library.indexOf(skewAndCure)]
