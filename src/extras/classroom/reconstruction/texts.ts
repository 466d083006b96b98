import { type Protection, SECURE_AGGREGATION_WORKERS } from './attack.ts'

export const texts = {
  title: 'Reconstruction',
  subtitle: 'what a gradient reveals about its picture',
  introduction:
    'In federated learning, pictures stay on their device and only gradients leave it. But gradients are computed from pictures. Here, a worker learns from one picture and sends its gradient. An attacker who has the model and sees the gradient tries to find the picture.',
  original: 'Stays on the device',
  reconstructed: 'Reconstructed from what was sent',
  another: 'Another picture',
  start: 'Reconstruct the picture',
  stop: 'Stop',
  protection: 'Protection',
  protections: { none: 'None', 'secure-aggregation': 'Masks', dp: 'Noise' } satisfies Record<
    Protection,
    string
  >,
  explained: {
    none: 'The gradient is sent as it is. The attack starts with random noise and changes it until it gives the same gradient.',
    'secure-aggregation': `${SECURE_AGGREGATION_WORKERS} workers each learn from one picture, and hide their gradients behind masks that cancel out in the sum. Others only see that sum, in which ${SECURE_AGGREGATION_WORKERS} pictures are mixed.`,
    dp: 'The gradient is clipped, and random noise is added before it leaves the device. Over many pictures the noise averages out, but a single picture disappears in it.',
  } satisfies Record<Protection, string>,
  ready: 'Press the button to attack.',
  progress: (step: number, steps: number, similarity: number) =>
    `Step ${step} of ${steps}: this picture’s gradient matches the one that was sent by ${(100 * similarity).toFixed(0)} %.`,
  notFound: 'nothing yet',
  more: 'What each protection does and does not do',
} as const
