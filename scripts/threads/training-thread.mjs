// A thread of `lab worker`.
import { load } from '../run-lab.mjs'

await load('training-thread')
