/* The page “Papers”: for each paper its claim, what we measured, and a button that shows it here. */

import './papers.css'
import { isActive } from '../base/state.ts'
import { RecordingButton } from '../dashboard/pull/RecordingButton.tsx'
import { useMainJob } from '../front/use-main-job.ts'
import { useLab } from '../lab/store.ts'
import { DifferenceFigure } from './DifferenceFigure.tsx'
import findings from './findings.json'
import type { Findings } from './findings.ts'
import { LiveRace } from './LiveRace.tsx'
import { PaperSection } from './PaperSection.tsx'
import { SpeedupFigure } from './SpeedupFigure.tsx'
import { paperTexts as texts } from './texts.ts'

const { 'pr-sgd': prSgd, ump, gmc } = findings as unknown as Findings

export default function Papers() {
  return (
    <main className="papers">
      <PaperSection id="pr-sgd" verdict={prSgd.verdict}>
        <SpeedupFigure byWorkers={prSgd.byWorkers} byInterval={prSgd.byInterval} />
        <LiveRace label={texts.buttons.speedup} races={prSgd.races} />
      </PaperSection>
      <PaperSection id="ump" verdict={ump.verdict}>
        <DifferenceFigure experiments={ump.experiments} />
        <TrackingRecording />
      </PaperSection>
      <PaperSection id="gmc" verdict={gmc.verdict}>
        <DifferenceFigure experiments={gmc.experiments} />
        <LiveRace label={texts.buttons.compression} races={gmc.races} />
      </PaperSection>
    </main>
  )
}

/**
 * Offers a recording instead of a live run, because the effect of gradient tracking needs
 * ResNet20's full run, which takes too long to wait for.
 */
function TrackingRecording() {
  const job = useMainJob()
  const isTraining = useLab(({ run }) => isActive(run))
  return (
    <div className="paper-button">
      <RecordingButton
        label={texts.buttons.tracking}
        algorithm="gt-dsum"
        size="md"
        variant="filled"
        onRun={isTraining ? undefined : () => job.startRecorded('gt-dsum')}
      />
      <p className="dim" role="status">
        {job.isWaitingForData ? texts.waitingForData : texts.recording}
      </p>
    </div>
  )
}
