/**
 * Rounds a count down to three binary digits: 8, 10, 12, 14, 16, 20, 24, 28, 32, 40 and so on. That
 * is all that a room learns about the size of an owner's data before a run.
 */
export function roundDownCount(count: number): number {
  const droppedBits = Math.max(0, 32 - Math.clz32(count) - 3)
  return (count >>> droppedBits) << droppedBits
}
