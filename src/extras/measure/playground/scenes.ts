/*
 * The playground's settings (a scene), and its three presets. In the playground, four workers
 * minimize quadratics in a plane. Each preset compares two of the lab's algorithms that differ in
 * one idea.
 */

/**
 * The model has the two coordinates of the plane several times over, so that top-k has something to
 * choose from. Their mean is drawn.
 */
export const PLAYGROUND_DIMENSION = 8
export const PLAYGROUND_STEPS = 60
/** The part of the plane that is drawn reaches this far from the origin. */
export const PLANE_EXTENT = { x: 8, y: 6 }

export const playgroundSliders = {
  /** Scales the workers' minima away from the origin. At 0 they coincide, as with IID data. */
  skew: { label: 'Skew', min: 0, max: 1, step: 0.05 },
  momentum: { label: 'Momentum β', min: 0, max: 0.95, step: 0.05 },
  localSteps: { label: 'Local steps', min: 1, max: 20, step: 1 },
  /** How many of the model's entries top-k drops. */
  dropped: { label: 'Compression', min: 0, max: PLAYGROUND_DIMENSION - 1, step: 1 },
}
export const topologyLabels = { chain: 'Chain', ring: 'Ring', complete: 'Complete' }

export interface Scene extends Record<keyof typeof playgroundSliders, number> {
  /** The preset's name. The fields of a scene are also the keys of the page's URL query. */
  show: 'tracking' | 'momentum' | 'compression'
  topology: keyof typeof topologyLabels
  tracking: boolean
  /** The x and y of each worker's minimum at a skew of 1, in one flat list. */
  minima: number[]
}

/** One of the two algorithms that are shown side by side. */
export interface ComparedAlgorithm {
  title: string
  algorithm: { id: string; [hyperparameter: string]: unknown }
}

interface Preset {
  title: string
  explanation: string
  initial: Pick<Scene, 'momentum' | 'localSteps' | 'dropped' | 'topology'>
  /**
   * The learning rate divided by 1 - beta. It stays fixed, so that more momentum does not mean
   * longer steps.
   */
  effectiveLearningRate: number
  /** The step that is shown at first, because the difference is clearest there. */
  initialStep: number
  /** The settings that the preset's algorithms do not have. */
  unusedSettings: (keyof Scene)[]
  listAlgorithms(scene: Scene): ComparedAlgorithm[]
}

export const playgroundPresets: Record<Scene['show'], Preset> = {
  tracking: {
    title: 'Gradient tracking',
    explanation:
      'Between rounds of gossip, each worker slides toward its own minimum. Tracking adds a correction that cancels this pull, so all head for the optimum.',
    initial: { momentum: 0.5, localSteps: 5, dropped: 0, topology: 'ring' },
    effectiveLearningRate: 0.08,
    initialStep: 15,
    unusedSettings: [],
    listAlgorithms: ({ momentum: beta, localSteps, tracking }) => [
      { title: 'D-SUM', algorithm: { id: 'd-sum', beta, localSteps } },
      {
        title: tracking ? 'GT-DSUM' : 'GT-DSUM without tracking',
        algorithm: { id: 'gt-dsum', beta, localSteps, trackingStrength: Number(tracking) },
      },
    ],
  },
  momentum: {
    title: 'Averaged momentum',
    explanation:
      'A worker’s own momentum builds up toward its own minimum, and throws it off after every round. If the momentum is averaged too, the workers stay closer together.',
    initial: { momentum: 0.85, localSteps: 6, dropped: 0, topology: 'complete' },
    effectiveLearningRate: 0.15,
    initialStep: 18,
    unusedSettings: ['tracking'],
    listAlgorithms: ({ momentum: beta, localSteps, topology }) => [
      { title: 'Each keeps its momentum', algorithm: { id: 'd-sum', beta, s: 0, localSteps } },
      topology === 'complete'
        ? { title: 'Averaged: PR-SGD-Momentum', algorithm: { id: 'pr-sgd-m', beta, localSteps } }
        : {
            title: 'Momentum is gossiped too',
            algorithm: { id: 'd-sum', beta, s: 0, localSteps, mixMomentum: true },
          },
    ],
  },
  compression: {
    title: 'Compressed momentum',
    explanation:
      'All share one model, and send only their largest values. In DGC, each has a momentum of its own, which comes late and shakes the model. GMC uses the momentum of the shared model. The rate is chosen to show this; with small steps and strong compression, DGC gets there sooner.',
    initial: { momentum: 0.8, localSteps: 1, dropped: 4, topology: 'complete' },
    effectiveLearningRate: 0.5,
    initialStep: PLAYGROUND_STEPS,
    unusedSettings: ['tracking', 'topology', 'localSteps'],
    listAlgorithms: ({ momentum: beta }) => [
      { title: 'DGC without masking', algorithm: { id: 'dgc', beta, masking: false } },
      { title: 'GMC', algorithm: { id: 'gmc', beta } },
    ],
  },
}

export const createPresetScene = (presetName: Scene['show']): Scene => ({
  show: presetName,
  skew: 1,
  tracking: true,
  minima: [-4, -4.5, 6.5, -4, 6, 4.5, -2.5, 4],
  ...playgroundPresets[presetName].initial,
})
