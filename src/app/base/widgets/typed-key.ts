import type { KeyboardEvent } from 'react'

/** The key code of keys that an input method has used. */
const USED = 229

/**
 * The key that was pressed in a text field; null if it belongs to an input method, as the Enter
 * that only confirms 山田. Safari ends the composition before it reports that Enter, so there only
 * the key code tells.
 */
export function typedKey({ key, keyCode, nativeEvent }: KeyboardEvent): string | null {
  return nativeEvent.isComposing || keyCode === USED ? null : key
}
