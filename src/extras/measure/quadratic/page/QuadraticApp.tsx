import { Box, Stack } from '@mantine/core'
import { readPageQuery } from '../../../../app/api/base.ts'
import './quadratic.css'
import { memo, useEffect, useMemo, useState } from 'react'
import { formatCount, formatNumber } from '../../../../app/api/base.ts'
import type { ChartLine, ChartRow } from '../../../../app/api/charts.ts'
import { LineChartCard } from '../../../../app/api/charts.ts'
import { Page } from '../../../../app/api/side-page.ts'
import { HeadedTable } from '../../../../app/api/tables.ts'
import {
  AddressProblems,
  Card,
  getWorkerColor,
  Marker,
  SectionBoundary,
} from '../../../../app/api/widgets.ts'
import type { ConfigIssue } from '../../../../engine/index.ts'
import {
  checkExperiment,
  type ExperimentText,
  quadraticMethodIds,
  quadraticMethods,
} from '../experiment.ts'
import { quadraticPresets, quadraticProblem } from '../problem.ts'
import { parseAddress, writeAddress } from './address.ts'
import { PlaneCard } from './PlaneCard.tsx'
import { Settings } from './Settings.tsx'
import { figureRows, sentence, texts } from './texts.ts'
import { type ShownCurve, useCurves } from './use-curves.ts'

/**
 * The page of the GMC paper's quadratic: controls, paths in the plane, distances and figures. The
 * page's address contains its state.
 */
export function QuadraticApp() {
  const [typed, setTyped, problems, dismiss] = useAddress()
  const { experiment, issues } = useMemo(() => checkExperiment(typed), [typed])
  const { shown, busy } = useCurves(experiment)
  const preset = quadraticPresets.find((name) => name === typed.preset) ?? 'plane'
  const current = shown[0]?.experiment
  const k = experiment?.k ?? current?.k ?? []
  const problem = useMemo(() => quadraticProblem('plane', 0), [])
  return (
    <Page title={texts.title} subtitle={texts.subtitle} className="quadratic" wide>
      <AddressProblems problems={problems} onDismiss={dismiss} />
      <div className="quadratic-settings">
        <Settings typed={typed} preset={preset} issues={issues} onChange={setTyped} />
      </div>
      <Stack className="quadratic-results" gap={12}>
        <div className="card words">
          <Box component="p" mih="1.4em" fz={15} fw={600} role="status">
            {shown.length === 0 || busy ? texts.computing : sentence(shown)}
          </Box>
          <p>{texts.seen}</p>
          <p className="dim">{texts.chosen}</p>
        </div>
        <SectionBoundary name={texts.results} resetKeys={[shown]}>
          <div className="plots" data-busy={busy || undefined}>
            {preset === 'plane' && k.length > 0 && (
              <PlaneCard problem={problem} k={k} shown={shown} />
            )}
            {k.map((value) => (
              <DistanceCard key={value} k={value} shown={shown} />
            ))}
          </div>
          <FiguresCard shown={shown} busy={busy} />
        </SectionBoundary>
      </Stack>
    </Page>
  )
}

function useAddress(): [
  ExperimentText,
  (texts: ExperimentText) => void,
  ConfigIssue[],
  () => void,
] {
  const [{ texts: typed, problems }, setAddress] = useState(() => parseAddress(readPageQuery()))
  useEffect(() => {
    // Safari allows only a hundred changes in half a minute, and a slider makes more.
    const timer = setTimeout(
      () =>
        history.replaceState(
          null,
          '',
          `${location.pathname}${writeAddress(typed) || '?preset=plane'}`,
        ),
      200,
    )
    return () => clearTimeout(timer)
  }, [typed])
  const setTyped = (texts: ExperimentText) =>
    setAddress(({ problems }) => ({
      problems,
      texts: Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== undefined)),
    }))
  return [typed, setTyped, problems, () => setAddress({ texts: typed, problems: [] })]
}

/** Most points of one line, so few that drawing does not delay the controls. */
const MAX_ROWS = 200
/** Replaces a distance of zero, which a logarithmic axis cannot show. */
const MIN_DISTANCE = 1e-9

interface Props {
  k: number
  shown: ShownCurve[]
}

const ofK = ({ shown, k }: Props) => shown.filter(({ curve }) => curve.k === null || curve.k === k)

/** Whether the curves with this chart's k are the same. Others do not require a new drawing. */
function isSame(a: Props, b: Props): boolean {
  const [before, after] = [ofK(a), ofK(b)]
  return (
    a.k === b.k && before.length === after.length && before.every((shown, i) => shown === after[i])
  )
}

/** Distance to the optimum over the steps, for all algorithms with the same k. */
const DistanceCard = memo(function DistanceCard(props: Props) {
  const { rows, lines } = chartOf(ofK(props))
  return (
    <LineChartCard
      title={texts.distance(props.k)}
      help={texts.distanceHelp}
      xUnit="steps"
      rows={rows}
      lines={lines}
      format={formatNumber}
      formatTick={powerTick}
      logY
      emptyText={texts.computing}
      isStale={false}
    />
  )
}, isSame)

const powerTick = (value: number) =>
  value < 1e-2 || value >= 1e4 ? value.toExponential() : formatNumber(value)

function chartOf(shown: ShownCurve[]): { rows: ChartRow[]; lines: ChartLine[] } {
  const steps = Math.max(0, ...shown.map(({ experiment }) => experiment.steps))
  const every = Math.max(1, Math.ceil(steps / MAX_ROWS))
  const rows: ChartRow[] = []
  for (let step = 0; step <= steps; step += every) {
    const row: ChartRow = { x: step, step }
    for (const { curve } of shown)
      if (step < curve.distances.length)
        row[curve.method] = Math.max(MIN_DISTANCE, curve.distances[step])
    rows.push(row)
  }
  const lines = shown.map(({ curve }) => {
    const rank = quadraticMethodIds.indexOf(curve.method)
    return {
      key: curve.method,
      name: quadraticMethods[curve.method].title,
      rank,
      color: getWorkerColor(rank),
      width: 1.5,
    }
  })
  return { rows, lines }
}

const distance = (value: number | null | undefined) =>
  value == null ? texts.diverged : formatNumber(value)

/** A table with the figures of every curve. */
function FiguresCard({ shown, busy }: { shown: ShownCurve[]; busy: boolean }) {
  return (
    <Card
      title={texts.figures}
      help={texts.figuresHelp}
      legend={busy && <span className="dim">{texts.computing}</span>}
    >
      <div className="figures">
        <HeadedTable aria-busy={busy} heads={Object.values(texts.columns)}>
          {figureRows(shown).map(({ method, k, figures }) => (
            <tr key={`${method} ${k}`}>
              <th scope="row">
                <Marker rank={quadraticMethodIds.indexOf(method)} />
                {quadraticMethods[method].title}
              </th>
              <td>{k ?? texts.all}</td>
              <td>{distance(figures.distances.at(-1)?.distance)}</td>
              <td>{distance(figures.tailDistance)}</td>
              <td>
                {figures.firstWithinFifth === null
                  ? texts.never
                  : formatCount(figures.firstWithinFifth)}
              </td>
            </tr>
          ))}
        </HeadedTable>
      </div>
    </Card>
  )
}
