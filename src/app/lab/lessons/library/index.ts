/*
 * The built-in lessons. A lesson is a guided sequence of runs with explanations. Some have a second
 * *edition* that trains on CIFAR-10 instead of the built-in Shapes-10 data set.
 */

import { CONFIG_VERSION } from '../../../../engine/index.ts'
import { type Lesson, type LessonInput, parseLesson } from '../schema.ts'
import { attackerLesson } from './attacker.ts'
import { clientDriftLesson, clientDriftOnCifar } from './client-drift.ts'
import { compressionLesson } from './compression.ts'
import { federatedAssignment } from './federated-assignment.ts'
import { pretrainingLesson } from './good-start.ts'
import { gossipLesson } from './gossip.ts'
import { gradientTrackingLesson, gradientTrackingOnCifar } from './gradient-tracking.ts'
import { inventGossipLesson } from './invent-gossip.ts'
import { communicationCostLesson } from './megabyte.ts'
import { faultInjectionLesson } from './misbehaving-tabs.ts'
import { momentumLesson, momentumOnCifar } from './momentum.ts'
import { nonIidLesson, nonIidOnCifar } from './non-iid.ts'
import { toCifarLessonId } from './on-cifar.ts'
import { participationLesson } from './participation.ts'
import { personalizationLesson } from './personalization.ts'
import { privacyLesson } from './privacy.ts'
import { canaryLesson } from './secret.ts'
import { labelSkewLesson, labelSkewOnCifar } from './skew-and-cure.ts'
import { crossDeviceLesson } from './thousand-phones.ts'
import { languageModelLesson } from './writing.ts'

const builtInLessons = [
  gossipLesson,
  nonIidLesson,
  labelSkewLesson,
  clientDriftLesson,
  momentumLesson,
  gradientTrackingLesson,
  inventGossipLesson,
  compressionLesson,
  communicationCostLesson,
  pretrainingLesson,
  personalizationLesson,
  participationLesson,
  crossDeviceLesson,
  faultInjectionLesson,
  attackerLesson,
  privacyLesson,
  languageModelLesson,
  canaryLesson,
  federatedAssignment,
]

/**
 * Returns a function that parses the lessons on its first call, because most visits open no lesson.
 */
function parseOnDemand(lessons: readonly LessonInput[]): () => readonly Lesson[] {
  let parsedLessons: readonly Lesson[] | null = null
  return () => {
    parsedLessons ??= lessons.map((lesson) => parseLesson({ version: CONFIG_VERSION, ...lesson }))
    return parsedLessons
  }
}

/** Returns the lessons in the order of the menu. Later ones build on earlier ones. */
export const listLessons = parseOnDemand(builtInLessons)

/** Returns the editions that replace their lessons where CIFAR-10 is available. */
export const listCifarEditions = parseOnDemand([
  nonIidOnCifar,
  labelSkewOnCifar,
  clientDriftOnCifar,
  momentumOnCifar,
  gradientTrackingOnCifar,
])

/** Other ids under which stored links open a lesson. */
const idsByAlias = new Map([
  ['compression-and-error-feedback', compressionLesson.id],
  ['gradient-tracking', gradientTrackingLesson.id],
  ['gradient-tracking-cifar10', gradientTrackingOnCifar.id],
  ['label-skew-and-its-cure', labelSkewLesson.id],
  ['label-skew-and-its-cure-cifar10', labelSkewOnCifar.id],
])

export function findLesson(idOrAlias: string): Lesson | undefined {
  const id = idsByAlias.get(idOrAlias) ?? idOrAlias
  return [...listLessons(), ...listCifarEditions()].find((lesson) => lesson.id === id)
}

/**
 * Returns the lesson's edition for CIFAR-10 if it has one and the data set is at hand, and
 * otherwise the lesson.
 */
export const selectEdition = (lesson: Lesson, hasCifar: boolean): Lesson =>
  (hasCifar && findLesson(toCifarLessonId(lesson.id))) || lesson

/** Returns the lesson to which the start page leads. */
export const getIntroLesson = (): Lesson => listLessons()[builtInLessons.indexOf(labelSkewLesson)]
