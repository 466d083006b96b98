import { useWindowEvent } from '@mantine/hooks'
import { useEffect, useMemo, useRef, useState } from 'react'
import { computingSeconds, embeddingLine, imagesToEmbed, MAX_EMBEDDING_THREADS, wireCost } from '../../../cluster/index.ts'
import { asSentence, hasClients, modalityOf, type RunConfig, userDataOf } from '../../../engine/index.ts'
import { speedKeyOf } from '../../../engine/speed/index.ts'
import { changed, lengthIn, lengthsOf, withLength, without } from '../../../form/index.ts'
import { isActive } from '../../base/state.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { setDraft } from '../../lab/page-actions.ts'
import { checkRun, tabWorkers } from '../../lab/run/check-run.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'
import { inThread } from '../../lab/threads/job-thread.ts'
import type { DevicePace } from '../../lab/threads/jobs.ts'
import { freeTabs } from '../../record/cluster-view.ts'

const words = runTexts.length
/** Whoever is still typing or clicking does not start a measurement with every change. */
const MEASURE_AFTER_MS = 600
/** A batch has few parts, so one worker gains little from more cores than these. */
const CORES_PER_WORKER = 2

/** Offers a short and a full run, and says how long the chosen one will take on this device. Lessons choose their lengths themselves. */
export function RunLength() {
  const draft = useLab((state) => state.draft)
  const tabs = useLab(tabWorkers)
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  const { config } = checkRun(draft, tabs)
  const cores = useLab((state) => Math.min(state.cores, MAX_EMBEDDING_THREADS))
  // Own images have their embeddings already.
  if (config && modalityOf(config).needsBackbone && !userDataOf(config))
    return <p className="wide small dim">{asSentence(embeddingLine(imagesToEmbed(config), cores))}</p>
  if (!config || hasLesson || !modalityOf(config).isSlow) return null
  const hasLengths = !userDataOf(config) && modalityOf(config).countsEpochs && !hasClients(config)
  return (
    <>
      {hasLengths && (
        <div className="field wide row">
          <Choice
            label={words.label}
            options={{ short: words.short, full: words.full(lengthsOf(draft).fullEpochs) }}
            value={lengthIn(draft)}
            onChange={(length) => setDraft(withLength(useLab.getState().draft, length))}
          />
          <HelpMark label={words.label} help={words.help(lengthsOf(draft).fullEpochs)} />
        </div>
      )}
      <Duration config={config} isSimulated={tabs === null} />
    </>
  )
}

function Duration({ config, isSimulated }: { config: RunConfig; isSimulated: boolean }) {
  const cores = useLab((state) => state.cores)
  const inThisBrowser = useLab(({ room }) => freeTabs(room).filter(({ self, browser }) => self || browser === 'this').length)
  const pace = usePace(config, isSimulated)
  const here = isSimulated ? config.workers : Math.min(config.workers, Math.max(1, inThisBrowser))
  const text = useMemo(() => {
    if (pace === 'measuring') return words.measuring
    if (pace === 'unknown') return ''
    const { speed, exchangeSecondsPerStep } = pace
    const computing = computingSeconds(config, speed) / (speed.isOnGpu ? 1 : Math.min(cores, CORES_PER_WORKER * here))
    const seconds = (here / config.workers) * (computing + config.steps * exchangeSecondsPerStep)
    return words.takes(seconds, speed.isOnGpu, here < config.workers)
  }, [pace, config, cores, here])
  const cost = typeof pace === 'object' && wireCost(config, pace.exchangeSecondsPerStep)
  const line = useRef<HTMLDivElement>(null)
  const compress = () => {
    // The button vanishes, and must not take the focus with it.
    line.current?.focus()
    setDraft(changed(without(useLab.getState().draft, 'compressUpdates'), 'valueBits', '2'))
  }
  return (
    <div ref={line} tabIndex={-1} className="wide" aria-live="polite">
      <p className="small dim run-duration">{text}</p>
      {cost && (
        <p className="note warn">
          {cost}{' '}
          <button type="button" className="plain" onClick={compress}>
            {words.compress}
          </button>
        </p>
      )}
    </div>
  )
}

/** `unknown`: it cannot be measured, or not now. */
type Pace = DevicePace | 'measuring' | 'unknown'

const paces = new Map<string, Pace>()

/** Measures in a thread of its own, but not beside a run or in a hidden tab. */
function usePace(config: RunConfig, isSimulated: boolean): Pace {
  const { model, algorithm, compressor, aggregation, topology, float16, links, workers } = config
  const compression = [compressor, config.compressUpdates, config.valueBits, config.compressDownlink]
  const key = JSON.stringify([speedKeyOf(config), isSimulated || [algorithm, compression, aggregation, topology, float16, links, workers]])
  const isBusy = useLab(({ run, room }) => isActive(run) || room.tabs.some(({ self, hidden }) => self && hidden))
  const isUsed = useIsUsed()
  // The thread's code is a fifth of the page. A class that only opens the plain address should not load it for a run of seconds.
  const waits = isBusy || (model === 'cnn-tiny' && !isUsed)
  const [, setMeasured] = useState('')
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key has all of the configuration that matters
  useEffect(() => {
    if (waits || paces.has(key)) return
    const ending = new AbortController()
    const measure = async () => {
      // Start will say why a backend does not work.
      paces.set(key, await inThread((jobs) => jobs.measurePace(config, isSimulated), ending.signal).catch(() => 'unknown' as const))
      setMeasured(key)
    }
    const timer = setTimeout(measure, MEASURE_AFTER_MS)
    return () => {
      clearTimeout(timer)
      ending.abort()
    }
  }, [key, waits])
  return paces.get(key) ?? (waits ? 'unknown' : 'measuring')
}

/** Whether somebody has clicked or typed since the form appeared. */
function useIsUsed(): boolean {
  const [isUsed, setIsUsed] = useState(false)
  useWindowEvent('click', () => setIsUsed(true))
  useWindowEvent('keydown', () => setIsUsed(true))
  return isUsed
}
