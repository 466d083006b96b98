// Property tests draw the same cases in every run. `VITE_SEED=7 npx vitest run` draws others.
import * as fc from 'fast-check'

fc.configureGlobal({ seed: Number(import.meta.env.VITE_SEED ?? 1) })
