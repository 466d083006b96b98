// A thread of `lab simulate`.
import { load } from '../run-lab.mjs'

await load('thread')
