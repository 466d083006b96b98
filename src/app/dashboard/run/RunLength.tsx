import { useRef } from 'react'
import { wireCost } from '../../../cluster/index.ts'
import { hasClients, modalityOf, type RunConfig, userDataOf } from '../../../engine/index.ts'
import { lengthIn, lengthsOf, withLength } from '../../../library/index.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { setDraft, setField } from '../../lab/page-actions.ts'
import { checkRun, countTabWorkers } from '../../lab/run/check-run.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useEstimate } from '../../lab/run/use-estimate.ts'
import { Slot } from '../../lab/Slot.tsx'
import { useLab } from '../../lab/store.ts'

const words = runTexts.length
/**
 * Offers a short and a full run, and says how long the chosen one will take on this device. Lessons
 * choose their lengths themselves.
 */
export function RunLength() {
  const draft = useLab((state) => state.draft)
  const tabs = useLab(countTabWorkers)
  const { config } = checkRun(draft, tabs)
  return (
    config && (
      <Slot name="runLength" given={{ config }}>
        <Length config={config} isSimulated={tabs === null} />
      </Slot>
    )
  )
}

function Length({ config, isSimulated }: { config: RunConfig; isSimulated: boolean }) {
  const draft = useLab((state) => state.draft)
  const hasLesson = useLab(({ lesson }) => lesson !== null)
  if (hasLesson || !modalityOf(config).isSlow) return null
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
      <Duration config={config} isSimulated={isSimulated} />
    </>
  )
}

function Duration({ config, isSimulated }: { config: RunConfig; isSimulated: boolean }) {
  const { pace, secondsOf, isPacedByWebRtc, hasOtherDevices } = useEstimate(
    config,
    isSimulated,
    config.model === 'cnn-tiny',
  )
  const text =
    typeof pace === 'object'
      ? words.takes(secondsOf(config, pace), pace.speed.isOnGpu, hasOtherDevices)
      : pace === 'measuring' && words.measuring
  const cost = typeof pace === 'object' && wireCost(config, pace.exchangeSecondsPerStep)
  const offersDirectLinks = typeof pace === 'object' && !cost && isPacedByWebRtc(pace)
  const line = useRef<HTMLDivElement>(null)
  const accept = (field: string, value: string) => {
    // The button vanishes, and must not take the focus with it.
    line.current?.focus()
    setField(field, value)
  }
  return (
    <div ref={line} tabIndex={-1} className="wide" aria-live="polite">
      <p className="small dim run-duration">{text}</p>
      {cost && (
        <p className="note warn">
          {cost}{' '}
          <button type="button" className="plain" onClick={() => accept('valueBits', '2')}>
            {words.compress}
          </button>
        </p>
      )}
      {offersDirectLinks && (
        <p className="note">
          {words.pacedByWebRtc}{' '}
          <button type="button" className="plain" onClick={() => accept('links', 'direct')}>
            {words.useDirectLinks}
          </button>
        </p>
      )}
    </div>
  )
}
