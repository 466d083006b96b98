import { isSameConfig, type RunConfig } from '../../../engine/index.ts'

/**
 * How the lines of a compared run look. The letter on the line makes it distinguishable without
 * color or dashes.
 */
export interface RunLook {
  letter: string
  color: string
  dash: string
}

/**
 * More runs would be impossible to tell apart. The colors (styles.css) were searched so that any
 * two differ by 0.14 in OKLab, also for people without one kind of cone (Machado et al., 2009).
 */
export const runLooks: readonly RunLook[] = [
  { letter: 'A', color: 'var(--earlier-0)', dash: '14 4' },
  { letter: 'B', color: 'var(--earlier-1)', dash: '8 3 2 3' },
  { letter: 'C', color: 'var(--earlier-2)', dash: '5 2 2 2 2 2' },
  { letter: 'D', color: 'var(--earlier-3)', dash: '4 3' },
  { letter: 'E', color: 'var(--earlier-4)', dash: '13 3 5 3' },
  { letter: 'F', color: 'var(--earlier-5)', dash: '10 2 2 2 2 2 2 2' },
]

/**
 * The first letter that is not taken; undefined if all are. Other seeds of the same settings share
 * a color, as they share a row in a comparison.
 */
export function freeLook(
  taken: readonly { look: RunLook; config: RunConfig }[],
  config: RunConfig,
): RunLook | undefined {
  const free = (part: keyof RunLook) =>
    runLooks.find((one) => taken.every(({ look }) => look[part] !== one[part]))
  const sibling = taken.find(
    (other) =>
      other.config.seed !== config.seed &&
      isSameConfig({ ...other.config, seed: config.seed }, config),
  )
  const look = free('letter')
  return look && { ...look, color: (sibling?.look ?? free('color') ?? look).color }
}

export const byLetter = (a: { look: RunLook }, b: { look: RunLook }): number =>
  a.look.letter < b.look.letter ? -1 : 1
