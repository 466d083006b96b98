import './run-sample.css'
import type { RunLineStyle } from './line-styles.ts'

/** The legend symbol of a compared run: its letter and a short piece of its line. */
export function RunLineSample({ lineStyle: { letter, color, dash } }: { lineStyle: RunLineStyle }) {
  return (
    <span className="run-sample">
      {letter}
      <svg width="30" height="8" aria-hidden="true">
        <line
          x1="0"
          x2="30"
          y1="4"
          y2="4"
          stroke={color}
          strokeWidth={1.75}
          strokeDasharray={dash}
        />
      </svg>
    </span>
  )
}
