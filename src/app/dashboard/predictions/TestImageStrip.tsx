/*
 * The "strip": a small, fixed set of test images that is the same for all workers. Below each image
 * are the predictions of one worker's local model and of the averaged model.
 */

import { Stack } from '@mantine/core'
import type { Examples, ImageShape, JointPredictions, Predictions } from '../../../engine/index.ts'
import { formatPercent } from '../../base/format.ts'
import { Card } from '../../base/widgets/Card.tsx'
import { ClassName } from '../../base/widgets/ClassName.tsx'
import { Marker } from '../../base/widgets/Marker.tsx'
import { Picture } from '../../base/widgets/Picture.tsx'
import { splitImages } from '../../lab/predictions/insight-store.ts'
import { predictionTexts as texts } from './texts.ts'

interface Props {
  images: Examples
  shape: ImageShape
  predictions: JointPredictions | undefined
  /** the names of the classes */
  classes: string[]
  /** the rank and the name of the worker */
  rank: number
  name: string
  /** there is no averaged model to compare with */
  isOnlyModel: boolean
}

export function TestImageStrip({
  images,
  shape,
  predictions,
  classes,
  rank,
  name,
  isOnlyModel,
}: Props) {
  return (
    <Card title={texts.strip} unit={texts.stripUnit} help={texts.stripHelp}>
      <ul className="strip">
        {splitImages(images).map(({ key, bytes, label }, i) => (
          <Stack component="li" key={key} gap={0} align="center" miw={0}>
            <Picture bytes={bytes} shape={shape} label={texts.imageLabel(classes[label])} />
            <strong>
              <ClassName name={classes[label]} />
            </strong>
            {predictions && (
              <>
                <Prediction
                  modelSymbol={<Marker rank={rank} size={10} />}
                  modelName={name}
                  predictions={predictions.strip}
                  imageIndex={i}
                  actual={label}
                  classes={classes}
                />
                {!isOnlyModel && predictions.averagedStrip && (
                  <Prediction
                    modelSymbol={texts.averagedShort}
                    modelName={texts.averaged}
                    predictions={predictions.averagedStrip}
                    imageIndex={i}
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

interface PredictionProps {
  modelSymbol: React.ReactNode
  modelName: string
  predictions: Predictions
  imageIndex: number
  /** the index of the image's true class */
  actual: number
  classes: string[]
}

/**
 * The class that a model predicts for an image, its probability, and whether the class is right.
 */
function Prediction({
  modelSymbol,
  modelName,
  predictions,
  imageIndex,
  actual,
  classes,
}: PredictionProps) {
  const predictedClassIndex = predictions.classes[imageIndex]
  const isCorrect = predictedClassIndex === actual
  const confidence = formatPercent(predictions.probabilities[imageIndex])
  return (
    <div
      className="verdict"
      data-right={isCorrect}
      title={texts.prediction(modelName, classes[predictedClassIndex], confidence, isCorrect)}
    >
      <span className="visually-hidden">{modelName}:</span>
      <span className="who" aria-hidden="true">
        {modelSymbol}
      </span>
      <span className="sign" aria-hidden="true">
        {isCorrect ? '✓' : '✗'}
      </span>
      <span className="said">
        <ClassName name={classes[predictedClassIndex]} />
      </span>
      <span className="visually-hidden">{isCorrect ? texts.right : texts.wrong}</span>
      <span className="bar" aria-hidden="true">
        <span style={{ width: `${100 * predictions.probabilities[imageIndex]}%` }} />
      </span>
      <span className="number">{Math.round(100 * predictions.probabilities[imageIndex])} %</span>
    </div>
  )
}
