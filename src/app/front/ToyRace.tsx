import { Box, Button, Slider } from '@mantine/core'
import { BookOpenIcon, PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useState } from 'react'
import { isEmbedded } from '../base/embedded.ts'
import { hasCifar } from '../lab/lessons/edition.ts'
import { editionOf, storyLesson } from '../lab/lessons/library/index.ts'
import { openLesson } from '../lab/lessons/visit.ts'
import { ALPHAS, createRaceConfig, findSliderPosition } from '../lab/run/race.ts'
import { useLab } from '../lab/store.ts'
import { Curves } from './Curves.tsx'
import { type Asked, askedPictures, useDealt, voiceOf } from './dealt.ts'
import { useLiveRace, useRecording } from './live-race.ts'
import { Swarm } from './Swarm.tsx'
import { front as words } from './texts.ts'
import './toy.css'

const { steps } = createRaceConfig(1, true)

/** That of a race under way, for those who come back. */
function positionAtFirst(): number {
  const { run, replay } = useLab.getState()
  return (run && !replay ? findSliderPosition(run.config) : null) ?? 3
}

/**
 * A tiny model on drawn shapes, learned alone and together: a recording to watch, and a race to
 * start.
 */
export default function ToyRace() {
  const [position, setPosition] = useState(positionAtFirst)
  const alpha = ALPHAS[position]
  const dealt = useDealt(alpha)
  const asked = useAsked()
  const live = useLiveRace(alpha)
  const recording = useRecording(alpha)
  const race = live.race ?? recording.race
  const voice = dealt && voiceOf(recording.whole, race.together.at(-1), dealt, asked)
  return (
    <div className="front-race">
      {dealt ? (
        <Swarm dealt={dealt} voice={voice} isTalking={live.isActive || recording.isPlaying} />
      ) : (
        <div className="swarm-picture" />
      )}
      <div className="front-controls">
        <Curves {...race} steps={steps} />
        <Slider
          label={null}
          min={0}
          max={ALPHAS.length - 1}
          value={position}
          onChange={setPosition}
          disabled={live.isActive}
          thumbLabel={words.slider}
          thumbValueText={
            position === 0
              ? words.even
              : position === ALPHAS.length - 1
                ? words.uneven
                : `${position + 1} / ${ALPHAS.length}`
          }
        />
        <p className="front-ends" aria-hidden="true">
          <span>{words.even}</span>
          <span>{words.uneven}</span>
        </p>
        <Button
          size="lg"
          fullWidth
          variant={live.isActive ? 'default' : 'filled'}
          leftSection={live.isActive ? <SquareIcon /> : <PlayIcon />}
          onClick={live.isActive ? live.stop : live.start}
        >
          {live.isActive ? words.stop : words.start}
        </Button>
        <Box component="p" role="status" mih="1.4em" ta="center" fw={600}>
          {live.race && !live.isActive && words.again}
        </Box>
        {live.race && !live.isActive && !isEmbedded && (
          <Button
            variant="light"
            fullWidth
            leftSection={<BookOpenIcon />}
            onClick={() => openLesson(editionOf(storyLesson(), hasCifar(useLab.getState())))}
          >
            {words.story}
          </Button>
        )}
      </div>
    </div>
  )
}

function useAsked(): readonly Asked[] {
  const [asked, setAsked] = useState<readonly Asked[]>([])
  useEffect(() => void askedPictures().then(setAsked), [])
  return asked
}
