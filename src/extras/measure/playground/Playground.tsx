/*
 * The playground page: four workers optimize in a plane, each with a quadratic loss of its own (a
 * "bowl"). Two algorithms run side by side, and again whenever the scene (all settings) changes.
 * `scene.show` is the name of the chosen preset.
 */

import './playground.css'
import { Slider, Switch } from '@mantine/core'
import { useEffect, useState } from 'react'
import { readPageQuery } from '../../../app/api/base.ts'
import type { PlanePoint } from '../../../app/api/charts.ts'
import { Page } from '../../../app/api/side-page.ts'
import { AddressProblems, Choice } from '../../../app/api/widgets.ts'
import { parseScene, toSceneQuery } from './address.ts'
import { Bowls } from './Bowls.tsx'
import { createBowlProblem, type PlaygroundRun, runPlaygroundAlgorithm } from './play.ts'
import {
  createPresetScene,
  PLANE_EXTENT,
  PLAYGROUND_DIMENSION,
  PLAYGROUND_STEPS,
  playgroundPresets,
  playgroundSliders,
  type Scene,
  topologyLabels,
} from './scenes.ts'

const URL_UPDATE_DELAY_MS = 400

const presetTitles = Object.fromEntries(
  Object.entries(playgroundPresets).map(([name, { title }]) => [name, title]),
) as Record<Scene['show'], string>

export function Playground() {
  const [{ scene, problems }, setPageState] = useState(() => parseScene(readPageQuery()))
  const { explanation, unusedSettings, initialStep } = playgroundPresets[scene.show]
  const [step, setStep] = useState(initialStep)
  const runs = usePlaygroundRuns(scene)
  const updateScene = (changes: Partial<Scene>) =>
    setPageState({ problems, scene: { ...scene, ...changes } })
  const choosePreset = (presetName: Scene['show']) => {
    updateScene(createPresetScene(presetName))
    setStep(playgroundPresets[presetName].initialStep)
  }
  const bowls = createBowlProblem(scene)
  // The setting `skew` scales the positions of all minima. Dragging one minimum stores all current
  // positions with a skew of 1, so that the other minima stay in place.
  const moveMinimum = (rank: number, [x, y]: PlanePoint) =>
    updateScene({
      skew: 1,
      minima: bowls.minimizer
        .with(rank, [x, y])
        .flatMap(([x, y]) => [clampToExtent(x, PLANE_EXTENT.x), clampToExtent(y, PLANE_EXTENT.y)]),
    })
  return (
    <Page
      title="Playground"
      subtitle="Each worker’s loss is a bowl. Drag its minimum."
      className="playground"
      wide
    >
      <AddressProblems
        problems={problems}
        onDismiss={() => setPageState({ scene, problems: [] })}
      />
      <section className="card" aria-label="Settings">
        <Choice label="Preset" options={presetTitles} value={scene.show} onChange={choosePreset} />
        <p className="takeaway">{explanation}</p>
        <div className="playground-controls">
          {(Object.keys(playgroundSliders) as (keyof typeof playgroundSliders)[]).map(
            (name) =>
              !unusedSettings.includes(name) && (
                <LabeledSlider
                  key={name}
                  {...playgroundSliders[name]}
                  value={scene[name]}
                  text={formatSliderValue(name, scene[name])}
                  onChange={(value) => updateScene({ [name]: value })}
                />
              ),
          )}
          {!unusedSettings.includes('topology') && (
            <Choice
              label="Topology"
              options={topologyLabels}
              value={scene.topology}
              onChange={(topology) => updateScene({ topology })}
            />
          )}
          {!unusedSettings.includes('tracking') && (
            <Switch
              label="Tracking"
              checked={scene.tracking}
              onChange={() => updateScene({ tracking: !scene.tracking })}
            />
          )}
        </div>
      </section>
      <div className="playground-sides">
        {runs.map((run) => (
          <Bowls key={run.title} bowls={bowls} run={run} step={step} onMove={moveMinimum} />
        ))}
      </div>
      <LabeledSlider
        label="Step"
        min={1}
        max={PLAYGROUND_STEPS}
        value={step}
        text={`${step} of ${PLAYGROUND_STEPS}`}
        onChange={setStep}
      />
      <p className="dim">
        These are the lab’s own algorithms, without the noise of mini-batches.{' '}
        <a href="?preset=plane">The GMC paper’s experiment</a> has more ways to compress.
      </p>
    </Page>
  )
}

/** Keeps a coordinate inside the drawing, with a margin, and rounds it for the URL. */
function clampToExtent(value: number, extent: number): number {
  const margin = 0.4
  return Number(Math.max(margin - extent, Math.min(extent - margin, value)).toFixed(2))
}

function formatSliderValue(name: keyof typeof playgroundSliders, value: number): string {
  // `dropped` is the number of entries that top-k compression leaves out.
  if (name !== 'dropped') return `${value}`
  return value ? `top ${PLAYGROUND_DIMENSION - value} of ${PLAYGROUND_DIMENSION}` : 'none'
}

function LabeledSlider({
  label,
  text,
  ...slider
}: {
  label: string
  text: string
  min: number
  max: number
  value: number
  onChange(value: number): void
}) {
  return (
    <div className="playground-slider">
      {label} <strong>{text}</strong>
      <Slider {...slider} thumbLabel={label} thumbValueText={text} />
    </div>
  )
}

/** Runs the scene's two algorithms, and keeps the scene in the URL. */
function usePlaygroundRuns(scene: Scene): PlaygroundRun[] {
  const [runs, setRuns] = useState<PlaygroundRun[]>([])
  useEffect(() => {
    let isCurrent = true
    void Promise.all(
      playgroundPresets[scene.show]
        .listAlgorithms(scene)
        .map((algorithm) => runPlaygroundAlgorithm(scene, algorithm)),
    ).then((newRuns) => isCurrent && setRuns(newRuns))
    // Safari allows only 100 history changes in 30 seconds, and a slider makes more.
    const timer = setTimeout(
      () => history.replaceState(null, '', toSceneQuery(scene)),
      URL_UPDATE_DELAY_MS,
    )
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [scene])
  return runs
}
