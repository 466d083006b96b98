/*
 * The texts and number formats of the page “Papers”.
 */

import type { PaperId } from '../base/papers.ts'
import type { Difference, SpeedupPoint } from './findings.ts'

export const formatSigned = (points: number): string =>
  `${points < 0 ? '−' : '+'}${Math.abs(points).toFixed(1)}`

/** `+4.2 [+1.0, +7.4]` */
export const formatDifference = ({
  mean,
  interval,
}: Pick<Difference, 'mean' | 'interval'>): string =>
  `${formatSigned(mean)}${interval ? ` [${interval.map(formatSigned).join(', ')}]` : ''}`

/** `5.9 [5.1, 6.8]` */
export function formatSpeedup({ mean, interval, isUpperBound }: SpeedupPoint): string {
  if (isUpperBound) return `below ${mean.toFixed(1)}`
  const bounds = interval?.map((bound) => bound.toFixed(1))
  return `${mean.toFixed(1)}${bounds ? ` [${bounds.join(', ')}]` : ''}`
}

export const paperTexts = {
  claim: 'The claim',
  verdict: 'What we measured',
  buttons: {
    speedup: 'Race 1, 2, 4 and 8 workers here',
    tracking: 'Watch D-SUM and GT-DSUM',
    compression: 'Race GMC and DGC here',
  },
  recording:
    'A tiny CNN does not show this effect, so these are recordings of ResNet20. They have the most typical of the four seeds. From there, you can start that run in your tabs, with the default seed.',
  waitingForData: 'The run starts as soon as CIFAR-10 has arrived.',
  repeat: 'Repeat the experiment, in some hours',
  manual: 'Method and all results',
  playground: 'The mechanism in the playground',
  manualSections: {
    'pr-sgd': 'pr-sgd-momentum',
    ump: 'ump-d-sum-and-gt-dsum',
    gmc: 'gmc-and-gmc',
  } satisfies Record<PaperId, string>,
  caveats: {
    'pr-sgd':
      'Both algorithms are implemented as published. The theorem leaves its constant open, so we call a speedup linear if it is at least half of N.',
    ump: 'Both algorithms are reconstructed from a summary, which reports gains of up to 57.6 % over other methods, but no table. The default GT-DSUM borrows the term with 1/3 from quasi-global momentum, and its control keeps that term. GT-Muon is not from this paper: it applies gradient tracking to the Muon optimizer.',
    gmc: 'Both algorithms are reconstructed from the paper’s prose. The published differences are those of ResNet20 after 200 epochs, so only their signs can be compared with the shorter runs.',
  } satisfies Record<PaperId, string>,
  speedups: {
    speedup: 'speedup',
    linear: 'linear speedup',
    titles: { workers: 'More workers', period: 'Rarer averages' },
    help: 'The bands are 95 % confidence intervals over the seeds.',
    axes: { workers: 'workers', period: 'steps between averages' },
    captions: {
      workers:
        'The speedup is how many times fewer steps than one worker they need to reach a target loss on CIFAR-10. The plain diagonal is linear speedup. Unless a row names another model, it has a tiny CNN, five seeds with their 95 % interval, and tuned learning rates.',
      period:
        'Eight workers average ever more rarely. The dotted lines are the longest intervals that the theorem covers, with a constant of 1.',
    },
  },
  differences: {
    caption:
      'Differences of test accuracy on CIFAR-10, in percentage points, between runs with the same seed. Lines and brackets are 95 % intervals over the seeds.',
    comparison: 'Comparison',
    measured: '●\u00a0Measured',
    published: '◇\u00a0Published',
  },
  race: {
    settings: {
      cifar10:
        'This tab trains a tiny CNN on CIFAR-10, with the tuned learning rates and the median seed of the experiment.',
      shapes10:
        'CIFAR-10 is not available here, so this tab trains a tiny CNN on the built-in images, with learning rates tuned for them.',
    },
    stop: 'Stop',
    preparing: 'The first evaluation is on its way.',
    training: 'The workers are training. Leaving this page stops them.',
    stopped: 'The race was stopped.',
    failed: (reason: string) => `The race has failed: ${reason}`,
    steps: 'steps of each worker',
    target: 'target',
    loss: 'Test loss',
    lossHelp:
      'The loss of the averaged model, smoothed over three evaluations. A run ends when it reaches the target.',
    accuracyHelp:
      'Share of test images that the workers’ common model gets right. All but the last evaluation use a sample of them.',
  },
}
