/*
 * The page of the toy experiment of the GMC paper (global momentum compression): settings, paths in
 * the plane, distances to the optimum, and a summary table. k is the number of entries that top-k
 * sparsification keeps. The page's URL contains its state.
 */

import { Box, Stack } from '@mantine/core'
import { readPageQuery } from '../../../../app/api/base.ts'
import './quadratic.css'
import { memo, useEffect, useMemo, useState } from 'react'
import { formatCount, formatNumber } from '../../../../app/api/base.ts'
import { LineChartCard } from '../../../../app/api/charts.ts'
import { Page } from '../../../../app/api/side-page.ts'
import { HeadedTable } from '../../../../app/api/tables.ts'
import { AddressProblems, Card, Marker, SectionBoundary } from '../../../../app/api/widgets.ts'
import type { ChartLine } from '../../../../library/index.ts'
import {
  checkExperiment,
  type ExperimentText,
  quadraticMethodIds,
  quadraticMethods,
} from '../experiment.ts'
import { createQuadraticProblem, quadraticPresets } from '../problem.ts'
import { parseExperimentQuery, toExperimentQuery } from './address.ts'
import { PlaneCard } from './PlaneCard.tsx'
import { Settings } from './Settings.tsx'
import { buildSummaryRows, summarizeComparison, texts } from './texts.ts'
import { type ShownCurve, useCurves } from './use-curves.ts'

export function QuadraticApp() {
  const { fieldTexts, setFieldTexts, problems: urlProblems, dismissProblems } = useExperimentQuery()
  const { experiment, issues } = useMemo(() => checkExperiment(fieldTexts), [fieldTexts])
  const { shownCurves, isBusy } = useCurves(experiment)
  const preset = quadraticPresets.find((name) => name === fieldTexts.preset) ?? 'plane'
  const shownExperiment = shownCurves[0]?.experiment
  const kValues = experiment?.k ?? shownExperiment?.k ?? []
  const planeProblem = useMemo(() => createQuadraticProblem('plane', 0), [])
  return (
    <Page title={texts.title} subtitle={texts.subtitle} className="quadratic" wide>
      <AddressProblems problems={urlProblems} onDismiss={dismissProblems} />
      <div className="quadratic-settings">
        <Settings
          fieldTexts={fieldTexts}
          preset={preset}
          issues={issues}
          onChange={setFieldTexts}
        />
      </div>
      <Stack className="quadratic-results" gap={12}>
        <div className="card words">
          <Box component="p" mih="1.4em" fz={15} fw={600} role="status">
            {shownCurves.length === 0 || isBusy
              ? texts.computing
              : summarizeComparison(shownCurves)}
          </Box>
          <p>{texts.explanation}</p>
          <p className="dim">{texts.caveat}</p>
        </div>
        <SectionBoundary name={texts.results} resetKeys={[shownCurves]}>
          <div className="plots" data-busy={isBusy || undefined}>
            {preset === 'plane' && kValues.length > 0 && (
              <PlaneCard problem={planeProblem} kValues={kValues} shownCurves={shownCurves} />
            )}
            {kValues.map((value) => (
              <DistanceCard key={value} k={value} shownCurves={shownCurves} />
            ))}
          </div>
          <SummaryCard shownCurves={shownCurves} isBusy={isBusy} />
        </SectionBoundary>
      </Stack>
    </Page>
  )
}

/** Keeps the texts of the settings in the URL. `problems` are those of the URL at page load. */
function useExperimentQuery() {
  const [{ texts: fieldTexts, problems }, setQueryState] = useState(() =>
    parseExperimentQuery(readPageQuery()),
  )
  useEffect(() => {
    // Safari allows only 100 history changes in 30 seconds, and a slider makes more.
    const timer = setTimeout(
      () =>
        history.replaceState(
          null,
          '',
          `${location.pathname}${toExperimentQuery(fieldTexts) || '?preset=plane'}`,
        ),
      200,
    )
    return () => clearTimeout(timer)
  }, [fieldTexts])
  const setFieldTexts = (texts: ExperimentText) =>
    setQueryState(({ problems }) => ({
      problems,
      texts: Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== undefined)),
    }))
  const dismissProblems = () => setQueryState({ texts: fieldTexts, problems: [] })
  return { fieldTexts, setFieldTexts, problems, dismissProblems }
}

/** The most points in one line of a chart, so that drawing does not delay the controls. */
const MAX_POINTS = 200
/** Replaces a distance of zero, which a logarithmic axis cannot show. */
const MIN_DISTANCE = 1e-9

interface DistanceCardProps {
  k: number
  shownCurves: ShownCurve[]
}

const selectCurvesWithK = ({ shownCurves, k }: DistanceCardProps) =>
  shownCurves.filter(({ curve }) => curve.k === null || curve.k === k)

/** Compares the props of a chart for `memo`. Only the curves with its k require a redraw. */
function hasSameCurves(a: DistanceCardProps, b: DistanceCardProps): boolean {
  const [before, after] = [selectCurvesWithK(a), selectCurvesWithK(b)]
  return (
    a.k === b.k &&
    before.length === after.length &&
    before.every((shownCurve, i) => shownCurve === after[i])
  )
}

/** Distance to the optimum over the steps, for all algorithms with the same k. */
const DistanceCard = memo(function DistanceCard(props: DistanceCardProps) {
  const chart = {
    title: texts.distance(props.k),
    x: { label: 'steps', end: props.shownCurves[0]?.experiment.steps },
    y: { label: '', log: true, formatTick: formatLogTick },
    lines: selectCurvesWithK(props).map(toChartLine),
  }
  return <LineChartCard chart={chart} help={texts.distanceHelp} emptyText={texts.computing} />
}, hasSameCurves)

const formatLogTick = (value: number) =>
  value < 1e-2 || value >= 1e4 ? value.toExponential() : formatNumber(value)

function toChartLine({ curve, experiment }: ShownCurve): ChartLine {
  const stepStride = Math.max(1, Math.ceil(experiment.steps / MAX_POINTS))
  const points = []
  for (let step = 0; step < curve.distances.length; step += stepStride)
    points.push({ x: step, step, y: Math.max(MIN_DISTANCE, curve.distances[step]) })
  // Algorithms borrow the colors and markers of workers, which are chosen by rank.
  const rank = quadraticMethodIds.indexOf(curve.method)
  return { name: quadraticMethods[curve.method].title, rank, width: 1.5, points }
}

const formatDistance = (value: number | null | undefined) =>
  value == null ? texts.diverged : formatNumber(value)

/** Shows a table with the summary of every curve. */
function SummaryCard({ shownCurves, isBusy }: { shownCurves: ShownCurve[]; isBusy: boolean }) {
  return (
    <Card
      title={texts.figures}
      help={texts.figuresHelp}
      legend={isBusy && <span className="dim">{texts.computing}</span>}
    >
      <div className="figures">
        <HeadedTable aria-busy={isBusy} heads={Object.values(texts.columns)}>
          {buildSummaryRows(shownCurves).map(({ method, k, milestones }) => (
            <tr key={`${method} ${k}`}>
              <th scope="row">
                <Marker rank={quadraticMethodIds.indexOf(method)} />
                {quadraticMethods[method].title}
              </th>
              <td>{k ?? texts.all}</td>
              <td>{formatDistance(milestones.distances.at(-1)?.distance)}</td>
              <td>{formatDistance(milestones.tailDistance)}</td>
              <td>
                {milestones.firstWithinFifth === null
                  ? texts.never
                  : formatCount(milestones.firstWithinFifth)}
              </td>
            </tr>
          ))}
        </HeadedTable>
      </div>
    </Card>
  )
}
