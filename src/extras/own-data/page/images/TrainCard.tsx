/*
 * The training card of the screen "Teach it together". A run trains a small CNN from scratch, or a
 * linear probe on the pretrained backbone, which the screen calls "photo network", or it fine-tunes
 * that backbone.
 */

import { Button, Checkbox, Loader, Progress, Stack } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useRef } from 'react'
import { formatPercent, isActive } from '../../../../app/api/base.ts'
import { PhoneNote } from '../../../../app/api/dashboard.ts'
import { useActions, useLab } from '../../../../app/api/lab.ts'
import { findLatestResult } from '../../../../app/api/records.ts'
import { RunFacts } from '../run-facts/RunFacts.tsx'
import { TermsFields } from '../terms/TermsFields.tsx'
import { BackboneNote } from './BackboneNote.tsx'
import { canUseBackbone } from './background-embedding.ts'
import { useBackbone } from './embeddings.ts'
import { countTrainingImages, isWorthFineTuning } from './teaching-run.ts'
import { teachTexts as words } from './texts.ts'
import { forgetStartFile, type NextRun, useNextRun } from './use-next-run.ts'

/** The button that starts training, its progress, and what would improve the model. */
export function TrainCard({ onStart }: { onStart(): void }) {
  const run = useLab((state) => state.run)
  const isRunning: boolean = isActive(run)
  const card = useRef<HTMLElement>(null)
  const hasPressed = useRef(false)
  // The pressed button disappears when the run starts, so the card takes the focus.
  useEffect(() => {
    if (isRunning && hasPressed.current) card.current?.focus({ preventScroll: true })
    hasPressed.current = false
  }, [isRunning])
  const start = () => {
    hasPressed.current = true
    onStart()
  }
  return (
    <section ref={card} tabIndex={-1} className="card train-card" aria-label={words.train}>
      {isRunning ? <TrainingProgress /> : <StartControls onStart={start} />}
    </section>
  )
}

function StartControls({ onStart }: { onStart(): void }) {
  // `blocker` is a sentence that says why the run cannot start, if it cannot.
  const nextRun = useNextRun(onStart)
  const { workers: workerCount, blocker, hints, isWaiting } = nextRun
  const hasFinishedRun = useLab(
    ({ run }) => run?.config.dataset === 'own' && run.phase === 'finished',
  )
  let buttonLabel: string = workerCount > 1 ? words.trainTogether : words.train
  if (isWaiting) buttonLabel = words.backbone.cancel
  else if (hasFinishedRun) buttonLabel = words.trainAgain
  return (
    <>
      <Button
        size="lg"
        fullWidth
        leftSection={isWaiting ? <Loader size={18} aria-hidden="true" /> : <PlayIcon />}
        disabled={!nextRun.canStart}
        variant={isWaiting ? 'default' : undefined}
        onClick={nextRun.startOrToggleWaiting}
      >
        {buttonLabel}
      </Button>
      <div role="status">
        {hasFinishedRun && <Outcome />}
        <Status nextRun={nextRun} />
      </div>
      {hasFinishedRun && <ScrollToTryItButton />}
      <RunFacts dataset="own" />
      {hasFinishedRun && <FineTuningOffer nextRun={nextRun} />}
      <BackboneChoice nextRun={nextRun} />
      {nextRun.canStart && !nextRun.startFile && !nextRun.backbone.isUsed && (
        <Checkbox
          label={words.largeImages}
          description={nextRun.sizeText}
          checked={nextRun.usesLargeImages}
          onChange={({ currentTarget }) => nextRun.setUsesLargeImages(currentTarget.checked)}
        />
      )}
      {!blocker && hints.length > 0 && (
        <Stack component="ul" gap={4} className="dim">
          {hints.map((hint) => (
            <li key={hint}>{hint}</li>
          ))}
        </Stack>
      )}
      <TermsFields kind="pictures" />
    </>
  )
}

/** Says why the run cannot start or is waiting, and from which opened model it will continue. */
function Status({
  nextRun: { isLockedByOther, blocker, isWaiting, backbone, startFile, openedModel },
}: {
  nextRun: NextRun
}) {
  const failure = useLab(({ run }) =>
    run?.config.dataset === 'own' && run.phase === 'failed' ? run.message : null,
  )
  return (
    <>
      {failure !== null && <p className="problem">{failure}</p>}
      {isLockedByOther && <p className="dim">{words.teacherStarts}</p>}
      {blocker && <p>{blocker}</p>}
      {isWaiting && (
        <p>
          {words.backbone.waitingForEmbeddings(backbone.localStatus === 'busy', backbone.busyTabs)}
        </p>
      )}
      {startFile && (
        <p>
          {words.continuesFrom(startFile)}{' '}
          {openedModel && !openedModel.hasKnownSplit && `${words.unknownSplit} `}
          <button type="button" className="plain" onClick={forgetStartFile}>
            {words.startFromScratch}
          </button>
        </p>
      )}
    </>
  )
}

/**
 * Offers to fine-tune the backbone after a linear probe (`startFrom: 'backbone'`), if that will
 * probably gain accuracy.
 */
function FineTuningOffer({ nextRun }: { nextRun: NextRun }) {
  const mayGain = useLab(
    ({ run, room, metrics }) =>
      run?.config.startFrom === 'backbone' &&
      isWorthFineTuning(
        countTrainingImages(room),
        findLatestResult(metrics, run.config)?.accuracy.averaged ?? 1,
      ),
  )
  if (!mayGain || !nextRun.backbone.isAvailable || nextRun.startFile || !nextRun.canStart)
    return null
  return (
    <>
      <Button
        size="sm"
        variant="default"
        fullWidth
        onClick={() => nextRun.start({ from: 'fine-tuning' })}
      >
        {words.backbone.fineTune}
      </Button>
      <p className="dim">{words.backbone.fineTuneHelp}</p>
    </>
  )
}

function BackboneChoice({
  nextRun: { backbone, blocker, startFile, isLockedByOther },
}: {
  nextRun: NextRun
}) {
  const isOffered = useLab(({ room }) => canUseBackbone(room))
  const { localStatus, tabsWithoutBackbone } = backbone
  return (
    <>
      {isOffered && <BackboneNote />}
      {backbone.isUsed && <EmbeddingStatus />}
      {localStatus !== 'missing' && tabsWithoutBackbone.length > 0 && !blocker && (
        <p className="dim">{words.backbone.missingInTabs(tabsWithoutBackbone)}</p>
      )}
      {backbone.isAvailable && !startFile && !isLockedByOther && (
        <Checkbox
          label={words.backbone.use}
          description={words.backbone.help}
          checked={backbone.isWanted}
          onChange={({ currentTarget }) => backbone.setWanted(currentTarget.checked)}
        />
      )}
    </>
  )
}

function EmbeddingStatus() {
  const pendingCount = useBackbone(({ backboneState, pendingCount }) =>
    backboneState.phase === 'ready' ? pendingCount : 0,
  )
  return pendingCount > 0 && <p className="dim">{words.backbone.embedding(pendingCount)}</p>
}

/** A button that scrolls to the card for trying the model, which narrow screens show far below. */
function ScrollToTryItButton() {
  const scrollToTryIt = () => {
    const tryItCard = document.querySelector('.try-it')
    tryItCard?.scrollIntoView()
    tryItCard?.querySelector('button')?.focus({ preventScroll: true })
  }
  return (
    <Button size="sm" className="to-trial" variant="light" fullWidth onClick={scrollToTryIt}>
      {words.tryIt}
    </Button>
  )
}

function Outcome() {
  const metrics = useLab((state) => state.metrics)
  // The metrics are changed in place, so their version triggers the rendering.
  useLab((state) => state.metricsVersion)
  const runConfig = useLab(({ run }) => run?.config)
  const result = runConfig && findLatestResult(metrics, runConfig)
  const accuracy = result?.accuracy.averaged ?? null
  // With differential privacy, each tab tests the model only on its own images.
  const isOwnTest = result?.tested?.averagedTestedBy !== undefined
  return accuracy !== null && <p>{words.outcome(formatPercent(accuracy), isOwnTest)}</p>
}

function TrainingProgress() {
  const actions = useActions()
  const run = useLab((state) => state.run)
  const step = useLab(({ metrics }) => metrics.maxStep)
  // Renders again whenever the metrics change.
  useLab((state) => state.metricsVersion)
  if (!run) return null
  const { phase, config, workers, simulation } = run
  const fraction = step / config.steps
  const workerCount = workers.filter(({ lost }) => !lost).length
  let text: string
  if (phase === 'preparing') text = words.preparing
  else if (simulation && workerCount > 1)
    text = words.trainingWithFriends(workerCount - 1, formatPercent(fraction))
  else text = words.training(workerCount, formatPercent(fraction))
  return (
    <>
      <p>{config.dataset === 'own' ? text : words.otherRun}</p>
      <Progress size="lg" value={100 * fraction} aria-label={words.progress} />
      <PhoneNote />
      <RunFacts dataset="own" />
      <Button
        size="sm"
        variant="default"
        fullWidth
        leftSection={<SquareIcon />}
        onClick={actions.stop}
      >
        {words.stop}
      </Button>
    </>
  )
}
