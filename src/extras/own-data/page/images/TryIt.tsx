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
import { savePage } from '../save-page.ts'
import { PhotoNote } from './BackboneNote.tsx'
import { Camera } from './Camera.tsx'
import { cardOf, saveCard } from './card.ts'
import { DrawingPad } from './DrawingPad.tsx'
import { usePhotos } from './embeddings.ts'
import { readPicture, tellLeftOut, whyUnreadable } from './image-files.ts'
import { OpenModel } from './OpenModel.tsx'
import { largestPicture } from './own-images.ts'
import { shrunk } from './shrink.ts'
import { type Answers, answersOf, type TaughtModels, useTaught } from './taught-models.ts'
import { teachTexts as words } from './texts.ts'
import { useCamera } from './use-camera.ts'

/**
 * Time between two classifications of the camera's picture, which leaves the page enough time for
 * everything else.
 */
const LOOK_EVERY_MS = 150

interface Props {
  camera: boolean
  onCamera(on: boolean): void
}

/**
 * Classifies a picture with all models, side by side, so that everybody sees how much the others
 * contributed.
 */
export function TryIt({ camera, onCamera }: Props) {
  const { models, aloneProgress } = useTaught()
  const [taken, setPicture] = useState<Uint8Array | null>(null)
  const [drawing, setDrawing] = useState(false)
  // Another model may need images of another shape.
  const shape = models ? getInputShape(models.together) : undefined
  const hasPhotos = models?.together.rowsFrom !== undefined
  // The backbone takes any size.
  const picture = shape && (hasPhotos || taken?.length === countImageBytes(shape)) ? taken : null
  const lacksNetwork = usePhotos(({ network }) => hasPhotos && network.phase === 'missing')
  const answers = useAnswers(lacksNetwork ? null : models, picture)
  const take = async (file: File | null) => {
    if (!file || !shape) return
    onCamera(false)
    setDrawing(false)
    const shrink = (source: CanvasImageSource, width: number, height: number) =>
      shrunk(source, width, height, shape)
    await readPicture(file, shrink).then(setPicture, async (error) =>
      tellLeftOut([{ file: file.name, why: await whyUnreadable(file, error) }]),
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
              variant={camera ? 'default' : 'light'}
              leftSection={<CameraIcon />}
              aria-expanded={camera}
              onClick={() => onCamera(!camera)}
            >
              {camera ? words.closeCamera : words.camera}
            </Button>
            <Button
              size="sm"
              variant={drawing ? 'default' : 'light'}
              leftSection={<PencilIcon />}
              aria-expanded={drawing}
              onClick={() => {
                onCamera(false)
                setDrawing(!drawing)
              }}
            >
              {drawing ? words.closeCamera : words.draw}
            </Button>
            <FileButton
              accept="image/*"
              onChange={(file) => void take(file)}
              inputProps={{ 'aria-label': words.tryFile }}
            >
              {(props) => (
                <Button size="sm" {...props} variant="light" leftSection={<ImageIcon />}>
                  {words.picture}
                </Button>
              )}
            </FileButton>
          </SimpleGrid>
          {camera ? (
            <TrialCamera shape={shape} onPicture={setPicture} />
          ) : drawing ? (
            <DrawingPad
              label={words.paper}
              things={models.together.classNames}
              size={hasPhotos ? largestPicture : shape[0]}
              onChange={setPicture}
            />
          ) : (
            picture && (
              <Picture
                bytes={picture}
                shape={hasPhotos ? getStoredImageShape(picture) : shape}
                label={words.shown}
              />
            )
          )}
          {hasPhotos && <PhotoNote />}
          <AllAnswers
            models={models}
            answers={answers}
            aloneProgress={aloneProgress}
            live={camera}
          />
          <TakeAlong
            trained={models.together}
            shown={
              picture && answers?.together ? { picture, probabilities: answers.together } : null
            }
          />
          {models && usesBackbone(models.together) && (
            <p className="small dim">{words.photos.credit}</p>
          )}
        </>
      ) : (
        <>
          <p className="empty">{words.tryEmpty}</p>
          <OpenModel />
        </>
      )}
    </section>
  )
}

/**
 * The answers of all models for a picture; null until they are computed. A camera may bring
 * pictures faster than a slow device answers, so only the newest one waits.
 */
function useAnswers(models: TaughtModels | null, picture: Uint8Array | null): Answers | null {
  const [answers, setAnswers] = useState<Answers | null>(null)
  const wanted = useRef<Parameters<typeof answersOf> | null>(null)
  const isAsking = useRef(false)
  useEffect(() => {
    wanted.current = models && picture && [models, picture]
    if (!wanted.current) setAnswers(null)
    const ask = async () => {
      const asked = wanted.current
      if (!asked || isAsking.current) return
      isAsking.current = true
      await answersOf(...asked).then(
        (answers) => wanted.current?.[0] === asked[0] && setAnswers(answers),
        (error: unknown) => addToLog('error', words.noAnswer(getErrorMessage(error))),
      )
      isAsking.current = false
      if (wanted.current !== asked) void ask()
    }
    void ask()
  }, [models, picture])
  return answers
}

function TrialCamera({
  shape,
  onPicture,
}: {
  shape: ImageShape
  onPicture(picture: Uint8Array): void
}) {
  const camera = useCamera()
  const { video } = camera
  const listener = useRef(onPicture)
  listener.current = onPicture
  useEffect(() => {
    const timer = setInterval(() => {
      const { current } = video
      if (current?.videoWidth)
        listener.current(shrunk(current, current.videoWidth, current.videoHeight, shape))
    }, LOOK_EVERY_MS)
    return () => clearInterval(timer)
  }, [video, shape])
  return <Camera camera={camera} label={words.tryIt} />
}

interface AnswersProps {
  models: TaughtModels
  answers: Answers | null
  aloneProgress: number | null
  /** answers change too fast for a screen reader */
  live: boolean
}

function AllAnswers({
  models: { together: trained, own, alone },
  answers,
  aloneProgress,
  live,
}: AnswersProps) {
  const { classNames } = trained
  const hasOthers = alone !== null || aloneProgress !== null
  const bestClass = (probabilities: Float32Array | null | undefined) =>
    probabilities && classNames[probabilities.indexOf(Math.max(...probabilities))]
  const [together, byItself] = [bestClass(answers?.together), bestClass(answers?.alone)]
  return (
    <div className="answers">
      <Answer
        title={hasOthers || own ? words.together : words.yourModel}
        classNames={classNames}
        probabilities={answers?.together}
        main
      />
      {own && <Answer title={words.own} classNames={classNames} probabilities={answers?.own} />}
      {hasOthers &&
        (alone ? (
          <Answer title={words.alone} classNames={classNames} probabilities={answers?.alone} />
        ) : (
          <section className="answer" aria-label={words.alone}>
            <h3>{words.alone}</h3>
            <p className="dim">{words.aloneTraining}</p>
            <Progress value={100 * (aloneProgress ?? 0)} aria-label={words.aloneTraining} />
          </section>
        ))}
      {together && byItself && (
        <p
          className="worth"
          data-differs={together !== byItself}
          role={live ? undefined : 'status'}
        >
          {together === byItself ? words.same(together) : words.differs(together, byItself)}
        </p>
      )}
    </div>
  )
}

/** Longer names are written in smaller letters, because they would fill the screen of a phone. */
const LONG = 24

interface AnswerProps {
  title: string
  classNames: readonly string[]
  /** a probability for each class; null or undefined until there is a picture */
  probabilities: Float32Array | null | undefined
  /** the model that everybody has taught */
  main?: boolean
}

/**
 * The class that a model predicts for a picture, in large letters, and the probability of each
 * class.
 */
function Answer({ title, classNames, probabilities, main = false }: AnswerProps) {
  const best = probabilities ? probabilities.indexOf(Math.max(...probabilities)) : -1
  return (
    <section className="answer" data-main={main} aria-label={title}>
      <h3>{title}</h3>
      <p className="answer-said" dir="auto" data-long={classNames[best]?.length > LONG}>
        {classNames[best] ?? '–'}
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
              color={main && label === best ? 'var(--accent)' : 'var(--axis)'}
              aria-hidden="true"
            />
          </li>
        ))}
      </Stack>
    </section>
  )
}

/** Most characters of a file name. File systems allow 255 bytes, and a character may need three. */
const MAX_FILE_NAME_LENGTH = 80

/** Buttons that save the common model as a file. */
interface TakeAlongProps {
  trained: TrainedModel
  /** the picture on screen, and what the model says about it */
  shown: { picture: Uint8Array; probabilities: Float32Array } | null
}

function TakeAlong({ trained, shown }: TakeAlongProps) {
  const name = trained.classNames
    .join('-')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}-]+/gu, '-')
    .slice(0, MAX_FILE_NAME_LENGTH)
  const save = (ending: string, content: BlobPart) =>
    downloadFile(`${name}.${ending}`, new Blob([content]))
  return (
    <Group component="section" gap={8} mt={14} aria-label={words.take}>
      <h3>{words.take}</h3>
      <Tooltip label={words.pageHint}>
        <Button
          variant="light"
          leftSection={<DownloadIcon />}
          onClick={() => void savePage(name, trained)}
        >
          {words.page}
        </Button>
      </Tooltip>
      {shown && (
        <Tooltip label={words.card.hint}>
          <Button
            variant="light"
            leftSection={<DownloadIcon />}
            onClick={() => void saveCard(cardOf(useLab.getState(), trained, shown))}
          >
            {words.card.save}
          </Button>
        </Tooltip>
      )}
      <Slot name="modelButtons" slotProps={{ name, trained }} />
      <Button
        variant="default"
        leftSection={<DownloadIcon />}
        onClick={() => save('safetensors', writeSafetensors(trained))}
      >
        safetensors
      </Button>
      <OpenModel />
    </Group>
  )
}
