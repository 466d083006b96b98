/*
 * The playground's settings, and its three presets. Each compares two of the lab's algorithms that
 * differ in one idea.
 */

/**
 * The model has the two coordinates of the plane several times over, so that top-k has something to
 * choose from. Their mean is drawn.
 */
export const DIMENSION = 8
export const STEPS = 60
/** The part of the plane that is drawn reaches this far from the origin. */
export const EXTENT = { x: 8, y: 6 }

export const sliders = {
  skew: { label: 'Skew', min: 0, max: 1, step: 0.05 },
  momentum: { label: 'Momentum β', min: 0, max: 0.95, step: 0.05 },
  localSteps: { label: 'Local steps', min: 1, max: 20, step: 1 },
  dropped: { label: 'Compression', min: 0, max: DIMENSION - 1, step: 1 },
}
export const topologies = { chain: 'Chain', ring: 'Ring', complete: 'Complete' }

export interface Scene extends Record<keyof typeof sliders, number> {
  show: 'tracking' | 'momentum' | 'compression'
  topology: keyof typeof topologies
  tracking: boolean
  /** x and y of each worker's minimum at a skew of 1, one after the other */
  minima: number[]
}

export interface Side {
  title: string
  algorithm: { id: string; [hyperparameter: string]: unknown }
}

interface Preset {
  title: string
  says: string
  initial: Pick<Scene, 'momentum' | 'localSteps' | 'dropped' | 'topology'>
  /** the learning rate times 1 / (1 - beta), so that more momentum does not mean longer steps */
  rate: number
  /** the step that shows it best */
  step: number
  /** the settings that its algorithms do not have */
  lacks: (keyof Scene)[]
  sides(scene: Scene): Side[]
}

export const presets: Record<Scene['show'], Preset> = {
  tracking: {
    title: 'Gradient tracking',
    says: 'Between rounds of gossip, each worker slides toward its own minimum. Tracking adds a correction that cancels this pull, so all head for the optimum.',
    initial: { momentum: 0.5, localSteps: 5, dropped: 0, topology: 'ring' },
    rate: 0.08,
    step: 15,
    lacks: [],
    sides: ({ momentum: beta, localSteps, tracking }) => [
      { title: 'D-SUM', algorithm: { id: 'd-sum', beta, localSteps } },
      {
        title: tracking ? 'GT-DSUM' : 'GT-DSUM without tracking',
        algorithm: { id: 'gt-dsum', beta, localSteps, trackingStrength: Number(tracking) },
      },
    ],
  },
  momentum: {
    title: 'Averaged momentum',
    says: 'A worker’s own momentum builds up toward its own minimum, and throws it off after every round. If the momentum is averaged too, the workers stay closer together.',
    initial: { momentum: 0.85, localSteps: 6, dropped: 0, topology: 'complete' },
    rate: 0.15,
    step: 18,
    lacks: ['tracking'],
    sides: ({ momentum: beta, localSteps, topology }) => [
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
    says: 'All share one model, and send only their largest values. In DGC, each has a momentum of its own, which comes late and shakes the model. GMC uses the momentum of the shared model. The rate is chosen to show this; with small steps and strong compression, DGC gets there sooner.',
    initial: { momentum: 0.8, localSteps: 1, dropped: 4, topology: 'complete' },
    rate: 0.5,
    step: STEPS,
    lacks: ['tracking', 'topology', 'localSteps'],
    sides: ({ momentum: beta }) => [
      { title: 'DGC without masking', algorithm: { id: 'dgc', beta, masking: false } },
      { title: 'GMC', algorithm: { id: 'gmc', beta } },
    ],
  },
}

export const sceneOf = (show: Scene['show']): Scene => ({
  show,
  skew: 1,
  tracking: true,
  minima: [-4, -4.5, 6.5, -4, 6, 4.5, -2.5, 4],
  ...presets[show].initial,
})
