import { Stack } from '@mantine/core'
import type { Examples, ImageShape, JointPredictions, Predictions } from '../../../engine/index.ts'
import { formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { ClassName } from '../../base/widgets/ClassName.tsx'
import { Marker } from '../../base/widgets/Marker.tsx'
import { Picture } from '../../base/widgets/Picture.tsx'
import { splitImages } from '../../lab/predictions/insight-store.ts'
import { predictionTexts as words } from './texts.ts'

interface Props {
  pictures: Examples
  shape: ImageShape
  predictions: JointPredictions | undefined
  classes: string[]
  rank: number
  name: string
  /** there is no averaged model to compare with */
  alone: boolean
}

/**
 * Some test images, each with the predictions of the worker's model and the averaged model below
 * it.
 */
export function Strip({ pictures, shape, predictions, classes, rank, name, alone }: Props) {
  return (
    <Card title={words.strip} unit={words.stripUnit} help={words.stripHelp}>
      <ul className="strip">
        {splitImages(pictures).map(({ key, bytes, label }, i) => (
          <Stack component="li" key={key} gap={0} align="center" miw={0}>
            <Picture bytes={bytes} shape={shape} label={words.picture(classes[label])} />
            <strong>
              <ClassName name={classes[label]} />
            </strong>
            {predictions && (
              <>
                <Verdict
                  who={<Marker rank={rank} size={10} />}
                  whose={name}
                  predictions={predictions.strip}
                  at={i}
                  actual={label}
                  classes={classes}
                />
                {!alone && predictions.averagedStrip && (
                  <Verdict
                    who={words.averagedShort}
                    whose={words.averaged}
                    predictions={predictions.averagedStrip}
                    at={i}
                    actual={label}
                    classes={classes}
                  />
                )}
              </>
            )}
          </Stack>
        ))}
      </ul>
    </Card>
  )
}

interface VerdictProps {
  who: React.ReactNode
  whose: string
  predictions: Predictions
  at: number
  actual: number
  classes: string[]
}

/**
 * The class that a model predicts for an image, its probability, and whether the class is right.
 */
function Verdict({ who, whose, predictions, at, actual, classes }: VerdictProps) {
  const predicted = predictions.classes[at]
  const right = predicted === actual
  const sure = formatPercent(predictions.probabilities[at])
  return (
    <div
      className="verdict"
      data-right={right}
      title={words.verdict(whose, classes[predicted], sure, right)}
    >
      <span className="visually-hidden">{whose}:</span>
      <span className="who" aria-hidden="true">
        {who}
      </span>
      <span className="sign" aria-hidden="true">
        {right ? '✓' : '✗'}
      </span>
      <span className="said">
        <ClassName name={classes[predicted]} />
      </span>
      <span className="visually-hidden">{right ? words.right : words.wrong}</span>
      <span className="bar" aria-hidden="true">
        <span style={{ width: `${100 * predictions.probabilities[at]}%` }} />
      </span>
      <span className="number">{Math.round(100 * predictions.probabilities[at])} %</span>
    </div>
  )
}
