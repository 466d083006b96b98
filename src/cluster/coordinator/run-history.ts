/* Keeps a run's *history*, its metric events so far, in a bounded amount of memory. */

import type { MetricEvent } from '../../engine/index.ts'

/**
 * The most events that are kept, for any length of run and number of workers. Together they take at
 * most 2 MB, or 0.9 MB when sent. That gives charts over 600 steps for each of three workers, or 50
 * steps for each of 40.
 */
const MAX_STEP_EVENTS = 2_000
const MAX_EVALUATIONS = 1_000
const MAX_SKETCHES = 120
const MAX_OTHER_EVENTS = 500

/** All measurements of a run since it began. More and more steps are left out as the run grows. */
export class RunHistory {
  private readonly steps = new ThinnedEvents(MAX_STEP_EVENTS)
  private readonly evaluations = new ThinnedEvents(MAX_EVALUATIONS)
  private readonly sketches = new ThinnedEvents(MAX_SKETCHES)
  private others: MetricEvent[] = []

  add(event: MetricEvent): void {
    if (event.type === 'step') this.steps.add(event)
    else if (event.type === 'evaluation') this.evaluations.add(event)
    else if (event.type === 'sketch') this.sketches.add(event)
    else if (this.others.length < MAX_OTHER_EVENTS) this.others.push(event)
  }

  /** Events of the same type and worker are in order. */
  events(): MetricEvent[] {
    return [
      ...this.steps.events(),
      ...this.evaluations.events(),
      ...this.sketches.events(),
      ...this.others,
    ]
  }
}

type EventWithStep = Extract<MetricEvent, { type: 'step' | 'evaluation' | 'sketch' }>

/**
 * Events of some steps at about equal distances. Each of these steps has the events of all workers,
 * because a mean over changing workers would jump.
 */
class ThinnedEvents {
  private byStep = new Map<number, EventWithStep[]>()
  private count = 0
  /** The first step that is far enough from the last one kept. */
  private nextKeptStep = 0
  private stepSpacing = 0

  constructor(readonly limit: number) {}

  add(event: EventWithStep): void {
    let eventsOfStep = this.byStep.get(event.step)
    if (!eventsOfStep) {
      // The first worker to reach a step decides whether it is kept.
      if (event.step < this.nextKeptStep) return
      eventsOfStep = []
      this.byStep.set(event.step, eventsOfStep)
      this.nextKeptStep = event.step + Math.max(1, this.stepSpacing)
    }
    if (eventsOfStep.some(({ rank }) => rank === event.rank)) return
    eventsOfStep.push(event)
    if (++this.count > this.limit) this.thin()
  }

  events(): MetricEvent[] {
    return [...this.byStep.values()].flat()
  }

  /** Keeps every second step, beginning with the first. */
  private thin(): void {
    this.byStep = new Map([...this.byStep].filter((_, i) => i % 2 === 0))
    this.count = this.events().length
    const steps = [...this.byStep.keys()]
    const lastStep = steps[steps.length - 1]
    this.stepSpacing = steps.length > 1 ? Math.floor((lastStep - steps[0]) / (steps.length - 1)) : 0
    this.nextKeptStep = Math.max(this.nextKeptStep, lastStep + this.stepSpacing)
  }
}
