// `lab bench gpu-estimate` compiles a training step in this process.
import { load } from '../run-lab.mjs'

await load('compile-step')
