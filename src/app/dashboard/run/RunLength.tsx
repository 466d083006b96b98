/*
 * The part of the run form that offers a short and a full run, and estimates how long the chosen
 * one will take on this device. If communication would dominate, it suggests a remedy.
 */

import { useRef } from 'react'
import { describeTrafficCost, isPacedByWebRtc } from '../../../cluster/index.ts'
import {
  getDataTraits,
  getModality,
  type RunConfig,
  usesClientSampling,
} from '../../../engine/index.ts'
import { findRunLength, getEpochsByRunLength, setRunLength } from '../../../library/index.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { setDraft, setField } from '../../lab/page-actions.ts'
import { checkRunDraft, countTabWorkers } from '../../lab/run/check-run.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useDurationEstimate } from '../../lab/run/use-estimate.ts'
import { Slot } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'

const texts = runTexts.length
export function RunLength() {
  const draft = useLab((state) => state.draft)
  const tabWorkerCount = useLab(countTabWorkers)
  const { config } = checkRunDraft(draft, tabWorkerCount)
  return (
    config && (
      <Slot name="runLength" slotProps={{ config }}>
        <LengthChoice config={config} isSimulated={tabWorkerCount === null} />
      </Slot>
    )
  )
}

function LengthChoice({ config, isSimulated }: { config: RunConfig; isSimulated: boolean }) {
  const draft = useLab((state) => state.draft)
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  // Lessons set the lengths of their runs themselves, and quick kinds of runs need no estimate.
  if (hasLesson || !getModality(config).isSlow) return null
  const canChooseLength =
    getDataTraits(config).hasPartition &&
    getModality(config).countsEpochs &&
    !usesClientSampling(config)
  return (
    <>
      {canChooseLength && (
        <div className="field wide row">
          <Choice
            label={texts.label}
            options={{
              short: texts.short,
              full: texts.full(getEpochsByRunLength(draft).fullEpochs),
            }}
            value={findRunLength(draft)}
            onChange={(length) => setDraft(setRunLength(useLab.getState().draft, length))}
          />
          <HelpMark label={texts.label} help={texts.help(getEpochsByRunLength(draft).fullEpochs)} />
        </div>
      )}
      <DurationEstimate config={config} isSimulated={isSimulated} />
    </>
  )
}

function DurationEstimate({ config, isSimulated }: { config: RunConfig; isSimulated: boolean }) {
  // For the default model, the benchmark's code is not downloaded until the user interacts.
  const waitsForInteraction = config.model === 'cnn-tiny'
  const { pace, estimateSeconds, hasOtherDevices } = useDurationEstimate(
    config,
    isSimulated,
    waitsForInteraction,
  )
  // Until this device's speed has been measured, `pace` is a status such as 'measuring'.
  const measuredPace = typeof pace === 'object' ? pace : null
  const durationText = measuredPace
    ? texts.takes(
        estimateSeconds(config, measuredPace),
        measuredPace.speed.isOnGpu,
        hasOtherDevices,
      )
    : pace === 'measuring' && texts.measuring
  const trafficWarning =
    measuredPace && describeTrafficCost(config, measuredPace.exchangeSecondsPerStep)
  // If WebRTC limits the speed, the form suggests setting `links` to `direct`.
  const offersDirectLinks =
    measuredPace && !trafficWarning && !hasOtherDevices && isPacedByWebRtc(config, measuredPace)
  const containerRef = useRef<HTMLDivElement>(null)
  const applySuggestion = (field: string, value: string) => {
    // The pressed button is about to disappear, so move the focus to the container.
    containerRef.current?.focus()
    setField(field, value)
  }
  return (
    <div ref={containerRef} tabIndex={-1} className="wide" aria-live="polite">
      <p className="small dim run-duration">{durationText}</p>
      {trafficWarning && (
        <p className="note warn">
          {trafficWarning}{' '}
          <button type="button" className="plain" onClick={() => applySuggestion('valueBits', '2')}>
            {texts.compress}
          </button>
        </p>
      )}
      {offersDirectLinks && (
        <p className="note">
          {texts.pacedByWebRtc}{' '}
          <button
            type="button"
            className="plain"
            onClick={() => applySuggestion('links', 'direct')}
          >
            {texts.useDirectLinks}
          </button>
        </p>
      )}
    </div>
  )
}
