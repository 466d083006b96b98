export { type Curve, curvesOf, type Milestones, milestonesOf, runCurve } from './curve.ts'
export {
  checkExperiment,
  defaultTexts,
  type Experiment,
  type ExperimentText,
  experimentFields,
  experimentNote,
  parseExperiment,
  type QuadraticMethodId,
  quadraticMethodIds,
  quadraticMethods,
} from './experiment.ts'
export {
  meanCurvature,
  optimum,
  type QuadraticPreset,
  type QuadraticProblem,
  quadraticDistance,
  quadraticPresets,
  quadraticProblem,
} from './problem.ts'
