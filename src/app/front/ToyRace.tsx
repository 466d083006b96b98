/*
 * The toy *race* on the start page: a tiny model learns drawn shapes twice, once with workers that
 * train alone and once `together`, with gossip. It plays a recording until the user starts a live
 * race. The slider sets the label skew, by choosing one of the Dirichlet parameters in
 * `RACE_ALPHAS`.
 */

import { Box, Button, Slider } from '@mantine/core'
import { BookOpenIcon, PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useState } from 'react'
import { isEmbedded } from '../base/embedded.ts'
import { isCifarAvailable } from '../lab/lessons/edition.ts'
import { getIntroLesson, selectEdition } from '../lab/lessons/library/index.ts'
import { openLesson } from '../lab/lessons/visit.ts'
import { createRaceConfig, findSliderPosition, RACE_ALPHAS } from '../lab/run/race.ts'
import { useLab } from '../lab/store.ts'
import { RaceCurves } from './Curves.tsx'
import { useLiveRace, useRecordedRace } from './live-race.ts'
import {
  chooseSpeechBubble,
  loadRaceTestImages,
  type RaceTestImage,
  useRaceShards,
} from './race-images.ts'
import { RaceSwarm } from './Swarm.tsx'
import { startPageTexts as texts } from './texts.ts'
import './toy.css'

const { steps } = createRaceConfig(RACE_ALPHAS[0], 'together')
const DEFAULT_SLIDER_POSITION = 3

function describeSliderPosition(sliderPosition: number): string {
  if (sliderPosition === 0) return texts.even
  if (sliderPosition === RACE_ALPHAS.length - 1) return texts.uneven
  return `${sliderPosition + 1} / ${RACE_ALPHAS.length}`
}

/**
 * Returns the slider position of the race on screen if the user has come back to one, and otherwise
 * the default.
 */
function getInitialSliderPosition(): number {
  const { run, replay } = useLab.getState()
  return (run && !replay ? findSliderPosition(run.config) : null) ?? DEFAULT_SLIDER_POSITION
}

export default function ToyRace() {
  const [sliderPosition, setSliderPosition] = useState(getInitialSliderPosition)
  const alpha = RACE_ALPHAS[sliderPosition]
  const shards = useRaceShards(alpha)
  const testImages = useTestImages()
  const liveRace = useLiveRace(alpha)
  const recording = useRecordedRace(alpha)
  const race = liveRace.race ?? recording.race
  const bubble =
    shards &&
    chooseSpeechBubble(recording.allTogetherEvaluations, race.together.at(-1), shards, testImages)
  return (
    <div className="front-race">
      {shards ? (
        <RaceSwarm
          shards={shards}
          bubble={bubble}
          isExchanging={liveRace.isActive || recording.isPlaying}
        />
      ) : (
        <div className="swarm-picture" />
      )}
      <div className="front-controls">
        <RaceCurves {...race} steps={steps} />
        <Slider
          label={null}
          min={0}
          max={RACE_ALPHAS.length - 1}
          value={sliderPosition}
          onChange={setSliderPosition}
          disabled={liveRace.isActive}
          thumbLabel={texts.slider}
          thumbValueText={describeSliderPosition(sliderPosition)}
        />
        <p className="front-ends" aria-hidden="true">
          <span>{texts.even}</span>
          <span>{texts.uneven}</span>
        </p>
        <Button
          size="lg"
          fullWidth
          variant={liveRace.isActive ? 'default' : 'filled'}
          leftSection={liveRace.isActive ? <SquareIcon /> : <PlayIcon />}
          onClick={liveRace.isActive ? liveRace.stop : liveRace.start}
        >
          {liveRace.isActive ? texts.stop : texts.start}
        </Button>
        <Box component="p" role="status" mih="1.4em" ta="center" fw={600}>
          {liveRace.race && !liveRace.isActive && texts.again}
        </Box>
        {liveRace.race && !liveRace.isActive && !isEmbedded && (
          <Button
            variant="light"
            fullWidth
            leftSection={<BookOpenIcon />}
            onClick={() =>
              openLesson(selectEdition(getIntroLesson(), isCifarAvailable(useLab.getState())))
            }
          >
            {texts.story}
          </Button>
        )}
      </div>
    </div>
  )
}

function useTestImages(): readonly RaceTestImage[] {
  const [testImages, setTestImages] = useState<readonly RaceTestImage[]>([])
  useEffect(() => void loadRaceTestImages().then(setTestImages), [])
  return testImages
}
