import { isPretrained, pickLoraSettings } from '../../../engine/index.ts'

/** Whether a run or a trained model has LoRA adapters, which can be exported for PEFT. */
export const hasAdapters = (trained: { model: string; loraRank?: number }): boolean =>
  isPretrained(trained.model) && pickLoraSettings(trained).loraRank > 0
