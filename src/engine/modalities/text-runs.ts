import { speeches } from '../data/speeches.ts'

/** Whether workers learn from text instead of images. */
export const isText = (dataset: unknown): boolean =>
  dataset === speeches.name || dataset === 'own-texts'

/**
 * Whether a made-up secret can stand in the texts. It must not replace what people have written
 * themselves.
 */
export const canHoldCanary = (dataset: unknown): boolean => dataset === speeches.name

/** Converts a text's loss, which is that of a character in nats. */
export const bitsPerCharacter = (loss: number): number => loss / Math.LN2
