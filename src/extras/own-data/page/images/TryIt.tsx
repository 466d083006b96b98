/*
 * The card on the screen "Teach it together" where users try the trained models on a new image. It
 * compares the model that the room trained `together`, this tab's `own` local model, and one
 * trained on this tab's images `alone`.
 */

import { Button, FileButton, Group, Progress, SimpleGrid, Stack, Tooltip } from '@mantine/core'
import { CameraIcon, DownloadIcon, ImageIcon, PencilIcon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { downloadFile } from '../../../../app/api/base.ts'
import { addToLog, Slot, useLab } from '../../../../app/api/lab.ts'
import { Picture } from '../../../../app/api/widgets.ts'
import { writeSafetensors } from '../../../../cluster/index.ts'
import {
  countImageBytes,
  getErrorMessage,
  getInputShape,
  type ImageShape,
  type TrainedModel,
  usesBackbone,
} from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'
import { saveModelPage } from '../save-page.ts'
import { BackboneNote } from './BackboneNote.tsx'
import { Camera } from './Camera.tsx'
import { buildCardContent, saveCard } from './card.ts'
import { DrawingPad } from './DrawingPad.tsx'
import { diagnoseUnreadableFile, readImageFile } from './decode-images.ts'
import { useBackbone } from './embeddings.ts'
import { logLeftOutFiles } from './image-files.ts'
import { MAX_STORED_IMAGE_SIDE } from './own-images.ts'
import { captureModelImage } from './shrink.ts'
import {
  type ModelPredictions,
  predictWithAllModels,
  type TaughtModels,
  useTaughtModels,
} from './taught-models.ts'
import { teachTexts as words } from './texts.ts'
import { useCamera } from './use-camera.ts'

/**
 * The time between two classifications of the camera's image, which leaves the page enough time for
 * everything else.
 */
const CAMERA_INTERVAL_MS = 150

interface Props {
  isCameraOn: boolean
  onCamera(isOn: boolean): void
}

/**
 * Classifies an image with all models, side by side, so that everybody sees how much the others
 * contributed.
 */
export function TryIt({ isCameraOn, onCamera }: Props) {
  const { models, aloneProgress } = useTaughtModels()
  const [latestImage, setLatestImage] = useState<Uint8Array | null>(null)
  const [isDrawing, setIsDrawing] = useState(false)
  // Another model may need images of another shape.
  const shape = models ? getInputShape(models.together) : undefined
  // A model with `rowsFrom` takes embeddings from the pretrained backbone in place of pixels.
  const usesEmbeddings = models?.together.rowsFrom !== undefined
  // An image of another size than the model's is not used, unless it goes through the backbone,
  // which takes any size.
  const image =
    shape && (usesEmbeddings || latestImage?.length === countImageBytes(shape)) ? latestImage : null
  const lacksBackbone = useBackbone(
    ({ backboneState }) => usesEmbeddings && backboneState.phase === 'missing',
  )
  const predictions = usePredictions(lacksBackbone ? null : models, image)
  const openFile = async (file: File | null) => {
    if (!file || !shape) return
    onCamera(false)
    setIsDrawing(false)
    const scaleImage = (source: CanvasImageSource, width: number, height: number) =>
      captureModelImage(source, width, height, shape)
    await readImageFile(file, scaleImage).then(setLatestImage, async (error) =>
      logLeftOutFiles([{ file: file.name, reason: await diagnoseUnreadableFile(file, error) }]),
    )
  }
  return (
    <section className="card try-it" aria-label={words.tryIt}>
      <header>
        <h2>{words.tryIt}</h2>
      </header>
      {models && shape ? (
        <>
          <SimpleGrid cols={3} spacing={8} m="4px 0 10px">
            <Button
              size="sm"
              variant={isCameraOn ? 'default' : 'light'}
              leftSection={<CameraIcon />}
              aria-expanded={isCameraOn}
              onClick={() => onCamera(!isCameraOn)}
            >
              {isCameraOn ? words.closeCamera : words.camera}
            </Button>
            <Button
              size="sm"
              variant={isDrawing ? 'default' : 'light'}
              leftSection={<PencilIcon />}
              aria-expanded={isDrawing}
              onClick={() => {
                onCamera(false)
                setIsDrawing(!isDrawing)
              }}
            >
              {isDrawing ? words.closeCamera : words.draw}
            </Button>
            <FileButton
              accept="image/*"
              onChange={(file) => void openFile(file)}
              inputProps={{ 'aria-label': words.tryFile }}
            >
              {(props) => (
                <Button size="sm" {...props} variant="light" leftSection={<ImageIcon />}>
                  {words.picture}
                </Button>
              )}
            </FileButton>
          </SimpleGrid>
          {isCameraOn && <LiveCamera shape={shape} onImage={setLatestImage} />}
          {!isCameraOn && isDrawing && (
            <DrawingPad
              label={words.padLabel}
              classNames={models.together.classNames}
              size={usesEmbeddings ? MAX_STORED_IMAGE_SIDE : shape[0]}
              onChange={setLatestImage}
            />
          )}
          {!isCameraOn && !isDrawing && image && (
            <Picture
              bytes={image}
              shape={usesEmbeddings ? getStoredImageShape(image) : shape}
              label={words.shownImageLabel}
            />
          )}
          {usesEmbeddings && <BackboneNote />}
          <PredictionList
            models={models}
            predictions={predictions}
            aloneProgress={aloneProgress}
            isLive={isCameraOn}
          />
          <ExportButtons
            trained={models.together}
            shownExample={
              image && predictions?.together
                ? { picture: image, probabilities: predictions.together }
                : null
            }
          />
          {models && usesBackbone(models.together) && (
            <p className="small dim">{words.backbone.credit}</p>
          )}
        </>
      ) : (
        <>
          <p className="empty">{words.tryEmpty}</p>
          <OpenModelButton />
        </>
      )}
    </section>
  )
}

/**
 * Returns the predictions of all models for an image, or null until they are computed. A camera may
 * deliver images faster than a slow device classifies them, so only the newest one is queued.
 */
function usePredictions(
  models: TaughtModels | null,
  image: Uint8Array | null,
): ModelPredictions | null {
  const [predictions, setPredictions] = useState<ModelPredictions | null>(null)
  const latestRequest = useRef<Parameters<typeof predictWithAllModels> | null>(null)
  const isPredicting = useRef(false)
  useEffect(() => {
    latestRequest.current = models && image && [models, image]
    if (!latestRequest.current) setPredictions(null)
    const predictLatest = async () => {
      const request = latestRequest.current
      if (!request || isPredicting.current) return
      isPredicting.current = true
      await predictWithAllModels(...request).then(
        (predictions) => {
          // Predictions for an older image are still shown, but not those of other models.
          const [requestedModels] = request
          const [latestModels] = latestRequest.current ?? []
          if (latestModels === requestedModels) setPredictions(predictions)
        },
        (error: unknown) => addToLog('error', words.noAnswer(getErrorMessage(error))),
      )
      isPredicting.current = false
      if (latestRequest.current !== request) void predictLatest()
    }
    void predictLatest()
  }, [models, image])
  return predictions
}

function LiveCamera({ shape, onImage }: { shape: ImageShape; onImage(image: Uint8Array): void }) {
  const camera = useCamera()
  const { video } = camera
  const listener = useRef(onImage)
  listener.current = onImage
  useEffect(() => {
    const timer = setInterval(() => {
      const { current } = video
      if (current?.videoWidth)
        listener.current(captureModelImage(current, current.videoWidth, current.videoHeight, shape))
    }, CAMERA_INTERVAL_MS)
    return () => clearInterval(timer)
  }, [video, shape])
  return <Camera camera={camera} label={words.tryIt} />
}

interface PredictionListProps {
  models: TaughtModels
  predictions: ModelPredictions | null
  /** progress of training the model on this tab's images alone, from 0 to 1; null unless running */
  aloneProgress: number | null
  /** whether the predictions follow the camera, and so change too fast for a screen reader */
  isLive: boolean
}

function PredictionList({
  models: { together: togetherModel, own: ownWeights, alone: aloneWeights },
  predictions,
  aloneProgress,
  isLive,
}: PredictionListProps) {
  const { classNames } = togetherModel
  const hasAloneModel = aloneWeights !== null || aloneProgress !== null
  const findTopClass = (probabilities: Float32Array | null | undefined) =>
    probabilities && classNames[probabilities.indexOf(Math.max(...probabilities))]
  const [togetherClass, aloneClass] = [
    findTopClass(predictions?.together),
    findTopClass(predictions?.alone),
  ]
  return (
    <div className="answers">
      <Prediction
        title={hasAloneModel || ownWeights ? words.together : words.yourModel}
        classNames={classNames}
        probabilities={predictions?.together}
        isMain
      />
      {ownWeights && (
        <Prediction title={words.own} classNames={classNames} probabilities={predictions?.own} />
      )}
      {hasAloneModel &&
        (aloneWeights ? (
          <Prediction
            title={words.alone}
            classNames={classNames}
            probabilities={predictions?.alone}
          />
        ) : (
          <section className="answer" aria-label={words.alone}>
            <h3>{words.alone}</h3>
            <p className="dim">{words.aloneTraining}</p>
            <Progress value={100 * (aloneProgress ?? 0)} aria-label={words.aloneTraining} />
          </section>
        ))}
      {togetherClass && aloneClass && (
        <p
          className="worth"
          data-differs={togetherClass !== aloneClass}
          role={isLive ? undefined : 'status'}
        >
          {togetherClass === aloneClass
            ? words.modelsAgree(togetherClass)
            : words.modelsDiffer(togetherClass, aloneClass)}
        </p>
      )}
    </div>
  )
}

/** Longer names are written in smaller letters, because they would fill the screen of a phone. */
const LONG_NAME_LENGTH = 24

interface PredictionProps {
  title: string
  classNames: readonly string[]
  /** a probability for each class; null or undefined until there is an image */
  probabilities: Float32Array | null | undefined
  /** whether this is the model that the room trained together */
  isMain?: boolean
}

/**
 * The class that a model predicts for an image, in large letters, and the probability of each
 * class.
 */
function Prediction({ title, classNames, probabilities, isMain = false }: PredictionProps) {
  const topLabel = probabilities ? probabilities.indexOf(Math.max(...probabilities)) : -1
  return (
    <section className="answer" data-main={isMain} aria-label={title}>
      <h3>{title}</h3>
      <p
        className="answer-said"
        dir="auto"
        data-long={classNames[topLabel]?.length > LONG_NAME_LENGTH}
      >
        {classNames[topLabel] ?? '–'}
      </p>
      <Stack component="ul" gap={5}>
        {classNames.map((name, label) => (
          <li key={name}>
            <span dir="auto">{name}</span>
            <span className="number">
              {probabilities && `${Math.round(100 * probabilities[label])} %`}
            </span>
            <Progress
              className="wide"
              value={100 * (probabilities?.[label] ?? 0)}
              color={isMain && label === topLabel ? 'var(--accent)' : 'var(--axis)'}
              aria-hidden="true"
            />
          </li>
        ))}
      </Stack>
    </section>
  )
}

/** File systems allow names of 255 bytes, and a character may need three. */
const MAX_FILE_NAME_LENGTH = 80

interface ExportButtonsProps {
  trained: TrainedModel
  /** the image on screen, and the model's prediction for it */
  shownExample: { picture: Uint8Array; probabilities: Float32Array } | null
}

/** Buttons that save the room's model in various formats. */
function ExportButtons({ trained: togetherModel, shownExample }: ExportButtonsProps) {
  const name = togetherModel.classNames
    .join('-')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}-]+/gu, '-')
    .slice(0, MAX_FILE_NAME_LENGTH)
  const save = (extension: string, content: BlobPart) =>
    downloadFile(`${name}.${extension}`, new Blob([content]))
  return (
    <Group component="section" gap={8} mt={14} aria-label={words.exportHeading}>
      <h3>{words.exportHeading}</h3>
      <Tooltip label={words.pageHint}>
        <Button
          variant="light"
          leftSection={<DownloadIcon />}
          onClick={() => void saveModelPage(name, togetherModel)}
        >
          {words.page}
        </Button>
      </Tooltip>
      {shownExample && (
        <Tooltip label={words.card.hint}>
          <Button
            variant="light"
            leftSection={<DownloadIcon />}
            onClick={() =>
              void saveCard(buildCardContent(useLab.getState(), togetherModel, shownExample))
            }
          >
            {words.card.save}
          </Button>
        </Tooltip>
      )}
      <Slot name="modelButtons" slotProps={{ name, trained: togetherModel }} />
      <Button
        variant="default"
        leftSection={<DownloadIcon />}
        onClick={() => save('safetensors', writeSafetensors(togetherModel))}
      >
        safetensors
      </Button>
      <OpenModelButton />
    </Group>
  )
}
