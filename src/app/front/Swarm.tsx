/*
 * The drawing of the start page's toy race: the workers on a circle, each with a few of its images.
 * One of them has a speech bubble, which shows it learning from the others a class that it lacks.
 */

import { buildUnionGraph } from '../../engine/index.ts'
import { getWorkerColor } from '../base/theme.ts'
import { type RaceShards, raceClassNames, type SpeechBubble } from './race-images.ts'
import { startPageTexts as texts } from './texts.ts'

const WIDTH = 620
const HEIGHT = 400
/** The radii of the ellipse on which the workers stand. */
const LAYOUT_RADIUS_X = 238
const LAYOUT_RADIUS_Y = 148
/** The radius of a worker's circle, which holds four images. */
const WORKER_RADIUS = 46
const IMAGE_SIZE = 29

interface Props {
  shards: RaceShards
  bubble: SpeechBubble | null
  /** whether to animate messages along the links */
  isExchanging: boolean
}

export function RaceSwarm({ shards, bubble, isExchanging }: Props) {
  const workerCount = shards.samples.length
  const centers = shards.samples.map((_, worker) => {
    const angle = (2 * Math.PI * (worker + 0.5)) / workerCount - Math.PI / 2
    return {
      x: WIDTH / 2 + LAYOUT_RADIUS_X * Math.cos(angle),
      y: HEIGHT / 2 + LAYOUT_RADIUS_Y * Math.sin(angle),
    }
  })
  const neighbors = buildUnionGraph('exponential', workerCount)
  const links = neighbors.flatMap((_, from) =>
    neighbors.flatMap((_, to) =>
      from < to && (neighbors[from].includes(to) || neighbors[to].includes(from))
        ? [{ from, to }]
        : [],
    ),
  )
  return (
    <div className="swarm-picture">
      <svg
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        role="img"
        aria-label={texts.swarm(workerCount)}
        data-talking={isExchanging || undefined}
      >
        {links.map(({ from, to }) => (
          <g key={`${from} ${to}`}>
            {['link', 'spark'].map((kind) => (
              <line
                key={kind}
                className={`front-${kind}`}
                x1={centers[from].x}
                y1={centers[from].y}
                x2={centers[to].x}
                y2={centers[to].y}
              />
            ))}
          </g>
        ))}
        {bubble && (
          <line
            className="front-voice-line"
            style={{ stroke: getWorkerColor(bubble.worker) }}
            x1={WIDTH / 2}
            y1={HEIGHT / 2}
            x2={centers[bubble.worker].x}
            y2={centers[bubble.worker].y}
          />
        )}
        {shards.samples.map((images, worker) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: workers have no other identity
          <g key={worker} transform={`translate(${centers[worker].x} ${centers[worker].y})`}>
            <title>
              {texts.worker(
                worker + 1,
                [...new Set(images.map(({ label }) => raceClassNames[label]))].join(', '),
              )}
            </title>
            <circle
              r={WORKER_RADIUS}
              className="front-worker"
              style={{ stroke: getWorkerColor(worker) }}
            />
            {images.map(({ url }, i) => (
              <image
                // biome-ignore lint/suspicious/noArrayIndexKey: a worker can have the same picture twice
                key={i}
                href={url}
                width={IMAGE_SIZE}
                height={IMAGE_SIZE}
                x={i % 2 ? 1 : -IMAGE_SIZE - 1}
                y={i < 2 ? -IMAGE_SIZE - 1 : 1}
              />
            ))}
          </g>
        ))}
      </svg>
      {bubble && (
        <p
          className="front-voice"
          data-knows={bubble.isRecognized || undefined}
          style={{ borderColor: getWorkerColor(bubble.worker) }}
        >
          <img src={bubble.testImage.url} alt="" />
          {(bubble.isRecognized ? texts.recognized : texts.neverSeen)(
            raceClassNames[bubble.testImage.label],
          )}
        </p>
      )}
    </div>
  )
}
