/*
 * The start page's list of algorithms, each with the accuracy and the upload per worker that we
 * have measured for it in advance. The `job` is the run that the start page offers: `choice` holds
 * the visitor's settings for it, and `choose` changes them. α is the Dirichlet parameter of its
 * label skew.
 */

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
import { mainJobTexts as texts } from './texts.ts'
import type { MainJobState } from './use-main-job.ts'

const algorithmIds = Object.keys(texts.algorithms) as MainJobChoice['algorithm'][]

export function Algorithms({ job: { choice, choose } }: { job: MainJobState }) {
  // Another α changes the accuracy, but not what an algorithm sends.
  const isAlphaAsMeasured = choice.alpha === MEASURED_ALPHA
  const measuredRuns = algorithmIds.map((algorithm) =>
    findMeasuredRun({ ...choice, algorithm, alpha: MEASURED_ALPHA }, DEFAULT_WORKERS),
  )
  const maxUploadBytes = Math.max(...measuredRuns.map((run) => run?.uploadBytes ?? 0))
  const options = algorithmIds.map((algorithm, index) => {
    const run = measuredRuns[index]
    return {
      value: algorithm,
      title: findAlgorithm(algorithm)?.title ?? algorithm,
      detail: texts.algorithms[algorithm],
      figures: run ? (
        <MeasuredFigures
          accuracy={isAlphaAsMeasured ? run.accuracy : null}
          uploadBytes={run.uploadBytes}
          maxUploadBytes={maxUploadBytes}
        />
      ) : (
        <span className="dim small">{texts.notMeasured}</span>
      ),
    }
  })
  const { length: runLength } = choice
  const describeMeasurement = isAlphaAsMeasured ? texts.measuredWith : texts.measuredAtOtherAlpha
  return (
    <>
      <div className="algorithms-head">
        <h3>{texts.algorithm}</h3>
        <span className="measured-figures" aria-hidden="true">
          <span>{texts.accuracy}</span>
          <span>{texts.upload}</span>
        </span>
      </div>
      <DescribedChoice
        label={texts.algorithm}
        options={options}
        value={choice.algorithm}
        onChange={(algorithm) => choose({ algorithm })}
      />
      <p className="algorithms-note dim small">
        {maxUploadBytes > 0 && describeMeasurement(runLength, DEFAULT_WORKERS, MEASURED_ALPHA)}{' '}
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

function MeasuredFigures({ accuracy, uploadBytes, maxUploadBytes }: FiguresProps) {
  const barWidth = `${(100 * uploadBytes) / maxUploadBytes}%`
  return (
    <span className="measured-figures number">
      <span>{accuracy === null ? '–' : texts.percent(accuracy)}</span>{' '}
      <span className="measured-upload" style={{ backgroundSize: `${barWidth} 3px` }}>
        {texts.megabytes(uploadBytes)}
      </span>
    </span>
  )
}

/**
 * A link to the algorithm's paper. The algorithm GT-Muon (gradient tracking with Muon) is in none
 * of the papers. It links to the paper on the Unified Momentum-based Paradigm (`ump`), because the
 * lab's section on that paper tests gradient tracking.
 */
function PaperLink({ algorithm }: { algorithm: string }) {
  const paper = findPaperOfAlgorithm(algorithm)
  const linkedPaper = paper ?? 'ump'
  return (
    <button type="button" className="plain" onClick={() => showPaper(linkedPaper)}>
      {paper ? texts.paper : texts.relatedPaper}: {papers[linkedPaper].name}
    </button>
  )
}
