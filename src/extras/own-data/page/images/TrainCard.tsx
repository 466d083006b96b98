import { Button, Checkbox, Loader, Progress, Stack } from '@mantine/core'
import { PlayIcon, SquareIcon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { formatPercent } from '../../../../app/base/format.ts'
import { isActive, isSteered } from '../../../../app/base/state.ts'
import { PhoneNote } from '../../../../app/dashboard/run/PhoneNote.tsx'
import { useActions } from '../../../../app/lab/actions.ts'
import { useLab } from '../../../../app/lab/store.ts'
import { latestResult } from '../../../../app/record/metrics/latest.ts'
import { isPretrained, loraOf, pictureSizes } from '../../../../engine/index.ts'
import { useDataActions } from '../actions.ts'
import { PhotoNote } from './BackboneNote.tsx'
import { mayUsePhotos, photosSaid } from './embedding.ts'
import { usePhotos } from './embeddings.ts'
import { friendsIn } from './friends.ts'
import { forgetOpened, useTaught } from './taught-models.ts'
import {
  adviceOn,
  fineTuningRun,
  isWorthFineTuning,
  photoAdviceOn,
  photoRun,
  pictureSizeIn,
  picturesIn,
  teachingRun,
} from './teaching-run.ts'
import { teachTexts as words } from './texts.ts'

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
  const actions = useDataActions()
  const room = useLab((state) => state.room)
  const run = useLab((state) => state.run)
  const { workers, missing, hints } = adviceOn(room)
  const opened = useTaught((state) => state.opened)
  const steered = isSteered(room)
  const isTaught = run?.config.dataset === 'own' && run.phase === 'finished'
  // Until somebody chooses here, the room's next run looks as closely as its last one.
  const [chosen, choose] = useState<boolean | null>(null)
  const closely = chosen ?? (run?.config.pictureSize === 64 && run.config.startFrom !== 'photos')
  const here = usePhotos(photosSaid)
  const { lacking, busy } = photoAdviceOn(room)
  const canUsePhotos = mayUsePhotos(room) && here !== 'missing' && lacking.length === 0
  const [wantsPhotos, wantPhotos] = useState(true)
  const withPhotos = opened ? opened.trained.rowsFrom !== undefined : canUsePhotos && wantsPhotos
  // Training waits for the pictures that tabs are still looking at, and then begins by itself.
  const [isAsked, ask] = useState(false)
  const mustWait = withPhotos && (here === 'busy' || busy.length > 0)
  const { size, text } = pictureSizeIn(room, closely)
  const accuracy = useLab(({ metrics }) => latestResult(metrics)?.accuracy.averaged ?? 1)
  const mayGain = isTaught && run.config.startFrom === 'photos' && canUsePhotos && isWorthFineTuning(picturesIn(room), accuracy)
  const start = (fineTunes = isPretrained(opened?.trained.model)) => {
    onStart()
    const names = room.classes.map(({ name }) => name)
    // A model from a file goes on with pictures of the size that it knows.
    const knownSize = opened && (pictureSizes.find((size) => size === opened.trained.imageShape[0]) ?? 32)
    const config = fineTunes
      ? { ...fineTuningRun(names, workers, picturesIn(room)), pictureSize: knownSize ?? 64 }
      : withPhotos
        ? photoRun(names, workers, picturesIn(room))
        : teachingRun(names, workers, picturesIn(room), knownSize ?? size)
    const started = opened
      ? actions.startFrom(opened.trained, {
          startFrom: 'scratch',
          ...config,
          model: opened.trained.model,
          layers: opened.trained.layers,
          ...loraOf(opened.trained),
          workers,
        })
      : actions.start({ ...config, workers }, friendsIn(room).length > 0)
    // A refusal appears as a notice.
    started.then(forgetOpened, () => {})
  }
  useEffect(() => {
    if (!isAsked || mustWait) return
    ask(false)
    if (missing === null && !steered) start()
  })
  return (
    <>
      <Button
        size="lg"
        fullWidth
        leftSection={isAsked ? <Loader size={18} aria-hidden="true" /> : <PlayIcon />}
        disabled={missing !== null || steered}
        variant={isAsked ? 'default' : undefined}
        onClick={() => (mustWait ? ask(!isAsked) : start())}
      >
        {isAsked ? words.photos.cancel : isTaught ? words.trainAgain : workers > 1 ? words.trainTogether : words.train}
      </Button>
      <div role="status">
        {isTaught && <Outcome />}
        {run?.config.dataset === 'own' && run.phase === 'failed' && <p className="problem">{run.message}</p>}
        {steered && <p className="dim">{words.steered}</p>}
        {missing && <p>{missing}</p>}
        {isAsked && <p>{words.photos.begins(here === 'busy', busy)}</p>}
        {opened && (
          <p>
            {words.goesOn(opened.name)}{' '}
            <button type="button" className="plain" onClick={forgetOpened}>
              {words.afresh}
            </button>
          </p>
        )}
      </div>
      {isTaught && <ToTrial />}
      {mayGain && !opened && !steered && !missing && (
        <>
          <Button size="sm" variant="default" fullWidth onClick={() => start(true)}>
            {words.photos.fineTune}
          </Button>
          <p className="dim">{words.photos.fineTuneHelp}</p>
        </>
      )}
      {mayUsePhotos(room) && <PhotoNote />}
      {withPhotos && <Looking />}
      {here !== 'missing' && lacking.length > 0 && !missing && <p className="dim">{words.photos.lacking(lacking)}</p>}
      {canUsePhotos && !opened && !steered && (
        <Checkbox
          label={words.photos.use}
          description={words.photos.help}
          checked={wantsPhotos}
          onChange={({ currentTarget }) => wantPhotos(currentTarget.checked)}
        />
      )}
      {!missing && !opened && !steered && !withPhotos && (
        <Checkbox
          label={words.closely}
          description={text}
          checked={closely}
          onChange={({ currentTarget }) => choose(currentTarget.checked)}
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
  const averaged = latestResult(metrics)?.accuracy.averaged ?? null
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
      <Button size="sm" variant="default" fullWidth leftSection={<SquareIcon />} onClick={actions.stop}>
        {words.stop}
      </Button>
    </>
  )
}
