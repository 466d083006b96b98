import { everyLink } from '../../engine/index.ts'
import { workerColor } from '../base/theme.ts'
import { classNames, type Dealt, type Voice } from './dealt.ts'
import { front as words } from './texts.ts'

const [WIDTH, HEIGHT] = [620, 400]
/** radius of a worker, and the size of each of its four pictures */
const [RADIUS, PICTURE] = [46, 29]

interface Props {
  dealt: Dealt
  voice: Voice | null
  /** Sparks run along the links. */
  isTalking: boolean
}

/**
 * The workers on a circle, each with a few of its pictures. One of them says what it has learned
 * from the others.
 */
export function Swarm({ dealt, voice, isTalking }: Props) {
  const count = dealt.own.length
  const places = dealt.own.map((_, worker) => {
    const angle = (2 * Math.PI * (worker + 0.5)) / count - Math.PI / 2
    return { x: WIDTH / 2 + 238 * Math.cos(angle), y: HEIGHT / 2 + 148 * Math.sin(angle) }
  })
  const graph = everyLink('exponential', count)
  const links = graph.flatMap((_, from) =>
    graph.flatMap((_, to) =>
      from < to && (graph[from].includes(to) || graph[to].includes(from)) ? [{ from, to }] : [],
    ),
  )
  return (
    <div className="swarm-picture">
      <svg
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        role="img"
        aria-label={words.swarm(count)}
        data-talking={isTalking || undefined}
      >
        {links.map(({ from, to }) => (
          <g key={`${from} ${to}`}>
            {['link', 'spark'].map((kind) => (
              <line
                key={kind}
                className={`front-${kind}`}
                x1={places[from].x}
                y1={places[from].y}
                x2={places[to].x}
                y2={places[to].y}
              />
            ))}
          </g>
        ))}
        {voice && (
          <line
            className="front-voice-line"
            style={{ stroke: workerColor(voice.worker) }}
            x1={WIDTH / 2}
            y1={HEIGHT / 2}
            x2={places[voice.worker].x}
            y2={places[voice.worker].y}
          />
        )}
        {dealt.own.map((pictures, worker) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: workers have no other identity
          <g key={worker} transform={`translate(${places[worker].x} ${places[worker].y})`}>
            <title>
              {words.worker(
                worker + 1,
                [...new Set(pictures.map(({ label }) => classNames[label]))].join(', '),
              )}
            </title>
            <circle r={RADIUS} className="front-worker" style={{ stroke: workerColor(worker) }} />
            {pictures.map(({ url }, i) => (
              <image
                // biome-ignore lint/suspicious/noArrayIndexKey: a worker can have the same picture twice
                key={i}
                href={url}
                width={PICTURE}
                height={PICTURE}
                x={i % 2 ? 1 : -PICTURE - 1}
                y={i < 2 ? -PICTURE - 1 : 1}
              />
            ))}
          </g>
        ))}
      </svg>
      {voice && (
        <p
          className="front-voice"
          data-knows={voice.knows || undefined}
          style={{ borderColor: workerColor(voice.worker) }}
        >
          <img src={voice.picture.url} alt="" />
          {(voice.knows ? words.names : words.neverSeen)(classNames[voice.picture.label])}
        </p>
      )}
    </div>
  )
}
