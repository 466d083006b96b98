import { findAlgorithm } from '../../engine/index.ts'
import { findPaperOfAlgorithm, papers } from '../base/papers.ts'
import { showPaper } from '../lab/page-actions.ts'
import { DescribedChoice } from './DescribedChoice.tsx'
import {
  DEFAULT_WORKERS,
  findMeasuredRun,
  type MainJobChoice,
  MEASURED_ALPHA,
} from './main-job-runs.ts'
import { mainJobTexts as words } from './texts.ts'
import type { MainJobState } from './use-main-job.ts'

const algorithms = Object.keys(words.algorithms) as MainJobChoice['algorithm'][]

/** The choice of an algorithm. Each has the accuracy and the upload of its measured run. */
export function Algorithms({ job: { choice, choose } }: { job: MainJobState }) {
  // Another α changes the accuracy, but not what an algorithm sends.
  const hasAccuracy = choice.alpha === MEASURED_ALPHA
  const runs = algorithms.map((algorithm) =>
    findMeasuredRun({ ...choice, algorithm, alpha: MEASURED_ALPHA }, DEFAULT_WORKERS),
  )
  const maxUploadBytes = Math.max(...runs.map((run) => run?.uploadBytes ?? 0))
  const options = algorithms.map((algorithm, index) => {
    const run = runs[index]
    return {
      value: algorithm,
      title: findAlgorithm(algorithm)?.title ?? algorithm,
      detail: words.algorithms[algorithm],
      figures: run ? (
        <Figures
          accuracy={hasAccuracy ? run.accuracy : null}
          uploadBytes={run.uploadBytes}
          maxUploadBytes={maxUploadBytes}
        />
      ) : (
        <span className="dim small">{words.notMeasured}</span>
      ),
    }
  })
  const describeRuns = hasAccuracy ? words.measuredWith : words.measuredAtOtherAlpha
  return (
    <>
      <div className="algorithms-head">
        <h3>{words.algorithm}</h3>
        <span className="measured-figures" aria-hidden="true">
          <span>{words.accuracy}</span>
          <span>{words.upload}</span>
        </span>
      </div>
      <DescribedChoice
        label={words.algorithm}
        options={options}
        value={choice.algorithm}
        onChange={(algorithm) => choose({ algorithm })}
      />
      <p className="algorithms-note dim small">
        {maxUploadBytes > 0 && describeRuns(choice.length, DEFAULT_WORKERS, MEASURED_ALPHA)}{' '}
        <PaperLink algorithm={choice.algorithm} />
      </p>
    </>
  )
}

interface FiguresProps {
  accuracy: number | null
  uploadBytes: number
  /** the upload that fills the bar */
  maxUploadBytes: number
}

function Figures({ accuracy, uploadBytes, maxUploadBytes }: FiguresProps) {
  const barWidth = `${(100 * uploadBytes) / maxUploadBytes}%`
  return (
    <span className="measured-figures number">
      <span>{accuracy === null ? '–' : words.percent(accuracy)}</span>{' '}
      <span className="measured-upload" style={{ backgroundSize: `${barWidth} 3px` }}>
        {words.megabytes(uploadBytes)}
      </span>
    </span>
  )
}

/** GT-Muon is in none of the papers, but UMP's section tests gradient tracking. */
function PaperLink({ algorithm }: { algorithm: string }) {
  const paper = findPaperOfAlgorithm(algorithm)
  const shown = paper ?? 'ump'
  return (
    <button type="button" className="plain" onClick={() => showPaper(shown)}>
      {paper ? words.paper : words.relatedPaper}: {papers[shown].name}
    </button>
  )
}
