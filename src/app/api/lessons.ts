/*
 * The app's API for extras (the optional features in src/extras): guided lessons as data, and the
 * user's position in a lesson.
 */

export { decodeLesson, encodeLesson } from '../lab/lessons/code.ts'
export { listLessons } from '../lab/lessons/library/index.ts'
export {
  canLeadLesson,
  findShownPosition,
  getLessonStep,
  toShownLesson,
} from '../lab/lessons/position.ts'
export { type LessonTrial, listLessonTrials } from '../lab/lessons/runs.ts'
export {
  type ControlName,
  controlNames,
  isAssignment,
  type Lesson,
  LessonError,
  type LessonInput,
  type LessonPosition,
  type LessonStep,
  listQuestions,
  listTrialConfigs,
  parseLesson,
} from '../lab/lessons/schema.ts'
export { lessonTexts } from '../lab/lessons/texts.ts'
export { chooseTrial, enterStep, openLesson } from '../lab/lessons/visit.ts'
