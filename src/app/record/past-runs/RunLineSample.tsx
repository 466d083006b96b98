import './run-sample.css'
import { LineSample } from '../charts/drawing/line-style.tsx'
import { RUN_LINE_WIDTH, type RunLineStyle } from './line-styles.ts'

/** The legend symbol of a compared run: its letter and a short piece of its line. */
export function RunLineSample({ lineStyle: { letter, color, dash } }: { lineStyle: RunLineStyle }) {
  return (
    <span className="run-sample">
      {letter}
      <LineSample line={{ color, dash, width: RUN_LINE_WIDTH }} length={30} />
    </span>
  )
}
