/*
 * A page that demonstrates gradient inversion: it shows an image, what an attacker reconstructs
 * from its gradient, and how secure aggregation or noise prevents that.
 */

import './reconstruction.css'
import { Button, Group } from '@mantine/core'
import { useEffect, useRef, useState } from 'react'
import { Page } from '../../../app/api/side-page.ts'
import { Choice, Picture } from '../../../app/api/widgets.ts'
import { countImageBytes, getErrorMessage, shapes10 } from '../../../engine/index.ts'
import { loadTestImage, type Protection, runInversionAttack, type ShownGuess } from './attack.ts'
import { INVERSION_STEPS } from './inversion.ts'
import { texts } from './texts.ts'

const { imageShape } = shapes10.manifest
const GRAY_IMAGE = new Uint8Array(countImageBytes(imageShape)).fill(128)

export function ReconstructionApp() {
  const [imageIndex, setImageIndex] = useState(1)
  const [protection, setProtection] = useState<Protection>('none')
  const [originalImage, setOriginalImage] = useState(GRAY_IMAGE)
  const { guess, isRunning, problem, start, stop } = useAttack()
  useEffect(() => {
    void loadTestImage(imageIndex).then((bytes) => setOriginalImage(new Uint8Array(bytes)))
  }, [imageIndex])
  const chooseProtection = (value: Protection) => {
    stop()
    setProtection(value)
  }
  const showNextImage = () => {
    stop()
    setImageIndex((imageIndex) => imageIndex + 1)
  }
  return (
    <Page title={texts.title} subtitle={texts.subtitle} className="reconstruction">
      <div className="card">
        <p>{texts.introduction}</p>
        <Choice
          label={texts.protection}
          options={texts.protections}
          value={protection}
          onChange={chooseProtection}
        />
        <p>{texts.explained[protection]}</p>
        <div className="reconstruction-pictures">
          <figure>
            <Picture bytes={originalImage} shape={imageShape} label={texts.original} />
            <figcaption>{texts.original}</figcaption>
          </figure>
          <figure>
            <Picture
              bytes={guess?.bytes ?? GRAY_IMAGE}
              shape={imageShape}
              label={guess ? texts.reconstructed : texts.notFound}
            />
            <figcaption>{texts.reconstructed}</figcaption>
          </figure>
        </div>
        <Group gap={10}>
          <Button size="sm" onClick={() => (isRunning ? stop() : start(imageIndex, protection))}>
            {isRunning ? texts.stop : texts.start}
          </Button>
          <Button size="sm" variant="default" onClick={showNextImage}>
            {texts.another}
          </Button>
        </Group>
        <p role="status">
          {problem ??
            (guess ? texts.progress(guess.step, INVERSION_STEPS, guess.similarity) : texts.ready)}
        </p>
      </div>
    </Page>
  )
}

/** Runs at most one attack at a time. Stopping it also clears its result. */
function useAttack() {
  const [guess, setGuess] = useState<ShownGuess | null>(null)
  const [isRunning, setIsRunning] = useState(false)
  const [problem, setProblem] = useState<string | null>(null)
  const latestAttackId = useRef(0)
  const stop = () => {
    latestAttackId.current++
    setIsRunning(false)
    setGuess(null)
    setProblem(null)
  }
  const start = async (imageIndex: number, protection: Protection) => {
    stop()
    const attackId = latestAttackId.current
    setIsRunning(true)
    try {
      for await (const nextGuess of runInversionAttack(imageIndex, protection)) {
        if (latestAttackId.current !== attackId) return
        setGuess(nextGuess)
      }
    } catch (error) {
      if (latestAttackId.current === attackId) setProblem(getErrorMessage(error))
    }
    if (latestAttackId.current === attackId) setIsRunning(false)
  }
  return {
    guess,
    isRunning,
    problem,
    start: (imageIndex: number, protection: Protection) => void start(imageIndex, protection),
    stop,
  }
}
