import type { KeyboardEvent } from 'react'

/** The key code of a key press that an input method editor (IME) has consumed. */
const IME_KEY_CODE = 229

/**
 * Returns the key that was pressed in a text field, or null if it belongs to an IME, like the Enter
 * that only confirms 山田. Safari ends the composition before it reports that Enter, so there only
 * the key code reveals it.
 */
export function getTypedKey({ key, keyCode, nativeEvent }: KeyboardEvent): string | null {
  return nativeEvent.isComposing || keyCode === IME_KEY_CODE ? null : key
}
