import { formatPercent } from '../base/format.ts'
import type { Moment, Race } from '../lab/run/race.ts'
import { toPathData } from '../record/charts/drawing/frame.ts'
import { front as words } from './texts.ts'

const [WIDTH, HEIGHT] = [300, 130]
/** room for the names at the ends of the lines */
const NAMES = 104
/** Names closer than this would lie over each other. */
const LINE_HEIGHT = 16

interface Props extends Race {
  steps: number
}

/** How many pictures the workers name right, alone and together, as two lines that grow. */
export function Curves({ alone, together, steps }: Props) {
  const point = ({ step, accuracy }: Moment) =>
    [(step / steps) * (WIDTH - NAMES), HEIGHT - 4 - accuracy * (HEIGHT - 12)] as const
  const lines = [
    { name: words.together, moments: together },
    { name: words.alone, moments: alone },
  ].flatMap(({ name, moments }) => {
    const last = moments.at(-1)
    return last
      ? [{ name, path: toPathData(moments.map(point)), end: point(last), accuracy: last.accuracy }]
      : []
  })
  const areClose = lines.length === 2 && lines[1].end[1] - lines[0].end[1] < LINE_HEIGHT
  return (
    <svg
      className="front-curves"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      role="img"
      aria-label={words.result(
        ...([together, alone].map((moments) => formatPercent(moments.at(-1)?.accuracy ?? 0)) as [
          string,
          string,
        ]),
      )}
    >
      <path className="front-axis" d={`M0 0V${HEIGHT - 4}H${WIDTH - NAMES}`} />
      <text className="front-unit" x={8} y={8}>
        {words.named}
      </text>
      {lines.map(({ name, path, end: [x, y], accuracy }, i) => (
        <g key={name} className={`front-${i === 0 ? 'together' : 'alone'}`}>
          <path d={path} />
          <circle cx={x} cy={y} r={4} />
          <text
            x={x + 9}
            y={y + 4 + (areClose ? (i === 0 ? -LINE_HEIGHT / 2 : LINE_HEIGHT / 2) : 0)}
          >
            {name} <tspan>{Math.round(100 * accuracy)} %</tspan>
          </text>
        </g>
      ))}
    </svg>
  )
}
