import type { Contents, Target } from '../contract/target.fixture.ts'
import { openHeapAndPlans } from './backend.ts'
import { compileForCpu } from './compiled.ts'

export function createSimdTarget(name: 'simd' | 'fma'): Target {
  const parts = openHeapAndPlans(name)
  return {
    name,
    async run(plan, { regions, parameters, gradient, state, labels }) {
      const { heap } = await parts
      const compiled = compileForCpu(plan, heap)
      const { layout, scratchAddress, steps } = compiled
      const vectors = [parameters, gradient, state].map((values) => ({
        values,
        address: heap.allocate(values.length),
      }))
      const [atParameters, atGradient, atState] = vectors.map(({ address }) => address)
      for (let time = 0; time < 2; time++) {
        for (const { values, address } of vectors) heap.floats(address, values.length).set(values)
        for (const [region, values] of regions)
          heap.floats(layout.addressOf(region), values.length).set(values)
        heap.bytes(layout.labels, labels.length).set(labels)
        for (const step of steps)
          step.run({
            parameters: atParameters,
            gradient: atGradient,
            state: atState,
            scratch: scratchAddress,
          })
      }
      const read = (address: number, size: number) => heap.floats(address, size).slice()
      const found: Contents = {
        regions: new Map(
          [...regions].map(([region, values]) => [
            region,
            read(layout.addressOf(region), values.length),
          ]),
        ),
        parameters,
        gradient: read(atGradient, gradient.length),
        state: read(atState, state.length),
        labels,
      }
      for (const { address } of vectors) heap.release(address)
      compiled.destroy()
      return found
    },
  }
}
