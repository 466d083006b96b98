/*
 * Four workers in a plane, each with a bowl of its own as its loss. Two algorithms run side by
 * side, and again whenever anything changes.
 */

import './playground.css'
import { Slider, Switch } from '@mantine/core'
import { useEffect, useState } from 'react'
import { readPageQuery } from '../../../app/api/base.ts'
import type { PlanePoint } from '../../../app/api/charts.ts'
import { Page } from '../../../app/api/side-page.ts'
import { AddressProblems, Choice } from '../../../app/api/widgets.ts'
import { parseScene, writeScene } from './address.ts'
import { Bowls } from './Bowls.tsx'
import { bowlsOf, type Played, play } from './play.ts'
import {
  DIMENSION,
  EXTENT,
  presets,
  type Scene,
  STEPS,
  sceneOf,
  sliders,
  topologies,
} from './scenes.ts'

const titles = Object.fromEntries(
  Object.entries(presets).map(([name, { title }]) => [name, title]),
) as Record<Scene['show'], string>

export function Playground() {
  const [{ scene, problems }, setAddress] = useState(() => parseScene(readPageQuery()))
  const { says, lacks, step: first } = presets[scene.show]
  const [step, setStep] = useState(first)
  const played = usePlayed(scene)
  const change = (changes: Partial<Scene>) =>
    setAddress({ problems, scene: { ...scene, ...changes } })
  const choose = (show: Scene['show']) => {
    change(sceneOf(show))
    setStep(presets[show].step)
  }
  const bowls = bowlsOf(scene)
  // Where the bowls are now becomes the full skew, so that the others stay.
  const move = (rank: number, [x, y]: PlanePoint) =>
    change({
      skew: 1,
      minima: bowls.minimizer
        .with(rank, [x, y])
        .flatMap(([x, y]) => [within(x, EXTENT.x), within(y, EXTENT.y)]),
    })
  return (
    <Page
      title="Playground"
      subtitle="Each worker’s loss is a bowl. Drag its minimum."
      className="playground"
      wide
    >
      <AddressProblems problems={problems} onDismiss={() => setAddress({ scene, problems: [] })} />
      <section className="card" aria-label="Settings">
        <Choice label="Preset" options={titles} value={scene.show} onChange={choose} />
        <p className="takeaway">{says}</p>
        <div className="playground-controls">
          {(Object.keys(sliders) as (keyof typeof sliders)[]).map(
            (name) =>
              !lacks.includes(name) && (
                <Labeled
                  key={name}
                  {...sliders[name]}
                  value={scene[name]}
                  text={
                    name === 'dropped'
                      ? scene.dropped
                        ? `top ${DIMENSION - scene.dropped} of ${DIMENSION}`
                        : 'none'
                      : `${scene[name]}`
                  }
                  onChange={(value) => change({ [name]: value })}
                />
              ),
          )}
          {!lacks.includes('topology') && (
            <Choice
              label="Topology"
              options={topologies}
              value={scene.topology}
              onChange={(topology) => change({ topology })}
            />
          )}
          {!lacks.includes('tracking') && (
            <Switch
              label="Tracking"
              checked={scene.tracking}
              onChange={() => change({ tracking: !scene.tracking })}
            />
          )}
        </div>
      </section>
      <div className="playground-sides">
        {played.map((side) => (
          <Bowls key={side.title} bowls={bowls} played={side} step={step} onMove={move} />
        ))}
      </div>
      <Labeled
        label="Step"
        min={1}
        max={STEPS}
        value={step}
        text={`${step} of ${STEPS}`}
        onChange={setStep}
      />
      <p className="dim">
        These are the lab’s own algorithms, without the noise of mini-batches.{' '}
        <a href="?preset=plane">The GMC paper’s experiment</a> has more ways to compress.
      </p>
    </Page>
  )
}

const within = (value: number, extent: number) =>
  Number(Math.max(0.4 - extent, Math.min(extent - 0.4, value)).toFixed(2))

function Labeled({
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

/** Runs both sides, and keeps the scene in the address. */
function usePlayed(scene: Scene): Played[] {
  const [played, setPlayed] = useState<Played[]>([])
  useEffect(() => {
    let isCurrent = true
    void Promise.all(presets[scene.show].sides(scene).map((side) => play(scene, side))).then(
      (both) => isCurrent && setPlayed(both),
    )
    // Safari allows only a hundred changes in half a minute, and a slider makes more.
    const timer = setTimeout(() => history.replaceState(null, '', writeScene(scene)), 400)
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [scene])
  return played
}
