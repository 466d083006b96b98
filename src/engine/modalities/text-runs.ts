import { speeches } from '../data/speeches.ts'

/** Whether workers learn from text instead of images. */
export const isText = (dataset: unknown): boolean =>
  dataset === speeches.name || dataset === 'own-texts'

/**
 * Whether a canary, which is a made-up secret that tests memorization, can be inserted into the
 * texts. It must not replace what users have written themselves.
 */
export const canHoldCanary = (dataset: unknown): boolean => dataset === speeches.name

/** Converts a loss in nats per character to bits per character. */
export const bitsPerCharacter = (loss: number): number => loss / Math.LN2
