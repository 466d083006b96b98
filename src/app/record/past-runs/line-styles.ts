import { isSameConfig, type RunConfig } from '../../../engine/index.ts'

/**
 * How the lines of a compared run look. The letter on the line makes it distinguishable without
 * color or dashes.
 */
export interface RunLineStyle {
  letter: string
  color: string
  dash: string
}

export const RUN_LINE_WIDTH = 1.75

/**
 * More than six runs could not be told apart. The colors (styles.css) were chosen so that any two
 * differ by 0.14 in OKLab, also under simulated color blindness (Machado et al., 2009).
 */
export const runLineStyles: readonly RunLineStyle[] = [
  { letter: 'A', color: 'var(--earlier-0)', dash: '14 4' },
  { letter: 'B', color: 'var(--earlier-1)', dash: '8 3 2 3' },
  { letter: 'C', color: 'var(--earlier-2)', dash: '5 2 2 2 2 2' },
  { letter: 'D', color: 'var(--earlier-3)', dash: '4 3' },
  { letter: 'E', color: 'var(--earlier-4)', dash: '13 3 5 3' },
  { letter: 'F', color: 'var(--earlier-5)', dash: '10 2 2 2 2 2 2 2' },
]

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ'

/** Returns the style of the letter at this place in the alphabet. After F, the looks repeat. */
export const getLineStyle = (index: number): RunLineStyle => ({
  ...runLineStyles[index % runLineStyles.length],
  letter: LETTERS[index] ?? String(index + 1),
})

/**
 * Returns a style with the first unused letter, or undefined if all are taken. Runs that differ
 * only in their seed share a color, as they share a row in a comparison.
 */
export function findFreeLineStyle(
  comparedRuns: readonly { lineStyle: RunLineStyle; config: RunConfig }[],
  config: RunConfig,
): RunLineStyle | undefined {
  const findUnused = (part: keyof RunLineStyle) =>
    runLineStyles.find((candidate) =>
      comparedRuns.every(({ lineStyle }) => lineStyle[part] !== candidate[part]),
    )
  const sameSettingsRun = comparedRuns.find(
    (other) =>
      other.config.seed !== config.seed &&
      isSameConfig({ ...other.config, seed: config.seed }, config),
  )
  const lineStyle = findUnused('letter')
  return (
    lineStyle && {
      ...lineStyle,
      color: (sameSettingsRun?.lineStyle ?? findUnused('color') ?? lineStyle).color,
    }
  )
}

export const compareByLetter = (
  a: { lineStyle: RunLineStyle },
  b: { lineStyle: RunLineStyle },
): number => (a.lineStyle.letter < b.lineStyle.letter ? -1 : 1)
