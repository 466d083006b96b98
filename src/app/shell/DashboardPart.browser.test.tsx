import { createRoot } from 'react-dom/client'
import { expect, it, vi } from 'vitest'
import { stepEvent } from '../../cluster/results/events.fixture.ts'
import { openReplay } from '../lab/past-runs/replay.ts'
import { useLab } from '../lab/store.ts'
import { createMetricsStore } from '../record/metrics/store.fixture.ts'
import { createFinishedRun } from '../record/past-runs/finished-run.fixture.ts'
import { toStoredRun } from '../record/past-runs/stored-run.ts'
import { DashboardPart } from './DashboardPart.tsx'

/** A part that cannot draw a run without workers. */
function Shaky() {
  const run = useLab((state) => state.run)
  return <p>{run ? `worker ${run.workers[0].name}` : 'no run'}</p>
}

const page = () => document.body.textContent
const press = (name: string) =>
  [...document.querySelectorAll('button')].find(({ textContent }) => textContent === name)?.click()

it('shows an error only in the section that fails to render a recording, and recovers with another run', async () => {
  const logged = vi.spyOn(console, 'error').mockImplementation(() => {})
  const root = createRoot(document.body.appendChild(document.createElement('div')))
  root.render(
    <>
      <DashboardPart name="Workers">
        <Shaky />
      </DashboardPart>
      <p>the rest</p>
    </>,
  )
  await expect.poll(page).toContain('no run')

  const metrics = createMetricsStore([stepEvent(0, 1)])
  const broken = toStoredRun(createFinishedRun('broken'), metrics, { tabs: [] }, 0)
  openReplay(broken, metrics, null)
  await expect.poll(page).toContain('“Workers” cannot be shown.')
  expect(page()).toContain("reading 'name'")
  expect(page()).toContain('the rest')
  press('Try again')
  await expect.poll(page).toContain('“Workers” cannot be shown.')
  openReplay({ ...broken, seats: [{ id: 'a', name: 'Ann', lost: false }] }, metrics, null)
  await expect.poll(page).toContain('worker Ann')
  openReplay(broken, metrics, null)
  await expect.poll(page).toContain('“Workers” cannot be shown.')
  press('Leave recording')
  await expect.poll(page).toContain('no run')
  expect(logged).toHaveBeenCalled()
  root.unmount()
  logged.mockRestore()
})
