import { Button, Checkbox, Loader, Progress, Stack } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useRef } from 'react'
import { formatPercent, isActive } from '../../../../app/api/base.ts'
import { PhoneNote } from '../../../../app/api/dashboard.ts'
import { useActions, useLab } from '../../../../app/api/lab.ts'
import { findLatestResult } from '../../../../app/api/records.ts'
import { PhotoNote } from './BackboneNote.tsx'
import { mayUsePhotos } from './embedding.ts'
import { usePhotos } from './embeddings.ts'
import { forgetOpened } from './taught-models.ts'
import { isWorthFineTuning, picturesIn } from './teaching-run.ts'
import { teachTexts as words } from './texts.ts'
import { type NextRun, useNextRun } from './use-next-run.ts'

/** The button that starts training, its progress, and what would improve the model. */
export function TrainCard({ onStart }: { onStart(): void }) {
  const run = useLab((state) => state.run)
  const active: boolean = isActive(run)
  const card = useRef<HTMLElement>(null)
  const hasPressed = useRef(false)
  // The button that was pressed is gone, and the focus with it.
  useEffect(() => {
    if (active && hasPressed.current) card.current?.focus({ preventScroll: true })
    hasPressed.current = false
  }, [active])
  const start = () => {
    hasPressed.current = true
    onStart()
  }
  return (
    <section ref={card} tabIndex={-1} className="card train-card" aria-label={words.train}>
      {active ? <Training /> : <Start onStart={start} />}
    </section>
  )
}

function Start({ onStart }: { onStart(): void }) {
  const next = useNextRun(onStart)
  const { workers, missing, hints, isWaiting } = next
  const isTaught = useLab(({ run }) => run?.config.dataset === 'own' && run.phase === 'finished')
  return (
    <>
      <Button
        size="lg"
        fullWidth
        leftSection={isWaiting ? <Loader size={18} aria-hidden="true" /> : <PlayIcon />}
        disabled={!next.canStart}
        variant={isWaiting ? 'default' : undefined}
        onClick={next.press}
      >
        {isWaiting
          ? words.photos.cancel
          : isTaught
            ? words.trainAgain
            : workers > 1
              ? words.trainTogether
              : words.train}
      </Button>
      <div role="status">
        {isTaught && <Outcome />}
        <Status next={next} />
      </div>
      {isTaught && <ToTrial />}
      {isTaught && <FineTuning next={next} />}
      <BackboneChoice next={next} />
      {next.canStart && !next.opened && !next.backbone.isUsed && (
        <Checkbox
          label={words.closely}
          description={next.sizeText}
          checked={next.closely}
          onChange={({ currentTarget }) => next.setClosely(currentTarget.checked)}
        />
      )}
      {!missing && hints.length > 0 && (
        <Stack component="ul" gap={4} className="dim">
          {hints.map((hint) => (
            <li key={hint}>{hint}</li>
          ))}
        </Stack>
      )}
    </>
  )
}

/** Why the run cannot start or waits, and from which model it goes on. */
function Status({ next: { steered, missing, isWaiting, backbone, opened } }: { next: NextRun }) {
  const failure = useLab(({ run }) =>
    run?.config.dataset === 'own' && run.phase === 'failed' ? run.message : null,
  )
  return (
    <>
      {failure !== null && <p className="problem">{failure}</p>}
      {steered && <p className="dim">{words.steered}</p>}
      {missing && <p>{missing}</p>}
      {isWaiting && <p>{words.photos.begins(backbone.here === 'busy', backbone.busy)}</p>}
      {opened && (
        <p>
          {words.goesOn(opened.name)}{' '}
          <button type="button" className="plain" onClick={forgetOpened}>
            {words.afresh}
          </button>
        </p>
      )}
    </>
  )
}

/** Offered after a linear probe, if there is probably something to gain. */
function FineTuning({ next }: { next: NextRun }) {
  const mayGain = useLab(
    ({ run, room, metrics }) =>
      run?.config.startFrom === 'photos' &&
      isWorthFineTuning(picturesIn(room), findLatestResult(metrics)?.accuracy.averaged ?? 1),
  )
  if (!mayGain || !next.backbone.isAvailable || next.opened || !next.canStart) return null
  return (
    <>
      <Button
        size="sm"
        variant="default"
        fullWidth
        onClick={() => next.start({ from: 'fine-tuning' })}
      >
        {words.photos.fineTune}
      </Button>
      <p className="dim">{words.photos.fineTuneHelp}</p>
    </>
  )
}

function BackboneChoice({ next: { backbone, missing, opened, steered } }: { next: NextRun }) {
  const isOffered = useLab(({ room }) => mayUsePhotos(room))
  const { here, lacking } = backbone
  return (
    <>
      {isOffered && <PhotoNote />}
      {backbone.isUsed && <Looking />}
      {here !== 'missing' && lacking.length > 0 && !missing && (
        <p className="dim">{words.photos.lacking(lacking)}</p>
      )}
      {backbone.isAvailable && !opened && !steered && (
        <Checkbox
          label={words.photos.use}
          description={words.photos.help}
          checked={backbone.isWanted}
          onChange={({ currentTarget }) => backbone.setWanted(currentTarget.checked)}
        />
      )}
    </>
  )
}

function Looking() {
  const waiting = usePhotos(({ network, waiting }) => (network.phase === 'ready' ? waiting : 0))
  return waiting > 0 && <p className="dim">{words.photos.looking(waiting)}</p>
}

/** A button that scrolls to the trial of the model, which narrow screens show far below. */
function ToTrial() {
  const goThere = () => {
    const trial = document.querySelector('.try-it')
    trial?.scrollIntoView()
    trial?.querySelector('button')?.focus({ preventScroll: true })
  }
  return (
    <Button size="sm" className="to-trial" variant="light" fullWidth onClick={goThere}>
      {words.tryIt}
    </Button>
  )
}

function Outcome() {
  const metrics = useLab((state) => state.metrics)
  useLab((state) => state.metricsVersion)
  const averaged = findLatestResult(metrics)?.accuracy.averaged ?? null
  return averaged !== null && <p>{words.outcome(formatPercent(averaged))}</p>
}

function Training() {
  const actions = useActions()
  const run = useLab((state) => state.run)
  const step = useLab(({ metrics }) => metrics.maxStep)
  useLab((state) => state.metricsVersion)
  if (!run) return null
  const { phase, config, workers, simulation } = run
  const fraction = step / config.steps
  const training = workers.filter(({ lost }) => !lost).length
  const text =
    phase === 'preparing'
      ? words.preparing
      : simulation && training > 1
        ? words.trainingWithFriends(training - 1, formatPercent(fraction))
        : words.training(training, formatPercent(fraction))
  return (
    <>
      <p>{config.dataset === 'own' ? text : words.otherRun}</p>
      <Progress size="lg" value={100 * fraction} aria-label={words.progress} />
      <PhoneNote />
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
