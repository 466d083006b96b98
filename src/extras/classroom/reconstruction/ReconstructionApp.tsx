import './reconstruction.css'
import { Button, Group } from '@mantine/core'
import { useEffect, useRef, useState } from 'react'
import { Page } from '../../../app/api/side-page.ts'
import { Choice, Picture } from '../../../app/api/widgets.ts'
import { countImageBytes, getErrorMessage, shapes10 } from '../../../engine/index.ts'
import { attack, type Protection, pictureAt, type ShownGuess } from './attack.ts'
import { INVERSION_STEPS } from './inversion.ts'
import { texts } from './texts.ts'

const { imageShape } = shapes10.manifest
const nothing = new Uint8Array(countImageBytes(imageShape)).fill(128)

/** Shows a picture, what an attack reconstructs of it, and protections against that. */
export function ReconstructionApp() {
  const [index, setIndex] = useState(1)
  const [protection, setProtection] = useState<Protection>('none')
  const [kept, setKept] = useState(nothing)
  const { guess, running, problem, start, stop } = useAttack()
  useEffect(() => {
    void pictureAt(index).then((bytes) => setKept(new Uint8Array(bytes)))
  }, [index])
  const change = (apply: () => void) => () => {
    stop()
    apply()
  }
  return (
    <Page title={texts.title} subtitle={texts.subtitle} className="reconstruction">
      <div className="card">
        <p>{texts.introduction}</p>
        <Choice
          label={texts.protection}
          options={texts.protections}
          value={protection}
          onChange={(value) => change(() => setProtection(value))()}
        />
        <p>{texts.explained[protection]}</p>
        <div className="reconstruction-pictures">
          <figure>
            <Picture bytes={kept} shape={imageShape} label={texts.kept} />
            <figcaption>{texts.kept}</figcaption>
          </figure>
          <figure>
            <Picture
              bytes={guess?.bytes ?? nothing}
              shape={imageShape}
              label={guess ? texts.found : texts.notFound}
            />
            <figcaption>{texts.found}</figcaption>
          </figure>
        </div>
        <Group gap={10}>
          <Button size="sm" onClick={() => (running ? stop() : start(index, protection))}>
            {running ? texts.stop : texts.start}
          </Button>
          <Button
            size="sm"
            variant="default"
            onClick={change(() => setIndex((index) => index + 1))}
          >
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
  const [running, setRunning] = useState(false)
  const [problem, setProblem] = useState<string | null>(null)
  const current = useRef(0)
  const stop = () => {
    current.current++
    setRunning(false)
    setGuess(null)
    setProblem(null)
  }
  const start = async (index: number, protection: Protection) => {
    stop()
    const own = current.current
    setRunning(true)
    try {
      for await (const next of attack(index, protection)) {
        if (current.current !== own) return
        setGuess(next)
      }
    } catch (error) {
      if (current.current === own) setProblem(getErrorMessage(error))
    }
    if (current.current === own) setRunning(false)
  }
  return {
    guess,
    running,
    problem,
    start: (index: number, protection: Protection) => void start(index, protection),
    stop,
  }
}
