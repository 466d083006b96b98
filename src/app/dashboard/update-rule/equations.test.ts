import katex from 'katex'
import { describe, expect, it } from 'vitest'
import type { AlgorithmId } from '../../../engine/algorithms/index.ts'
import { algorithms, buildEquations, findAlgorithm, parseRunConfig } from '../../../engine/index.ts'
import { listSchemaFields } from '../../../library/index.ts'
import {
  buildNumberMacros,
  buildRuleConstantMacros,
  formatTexNumber,
  getSymbolValues,
  letterMacros,
} from './symbols.ts'

const configOf = (id: string) =>
  parseRunConfig({
    algorithm: { id },
    ...(id === 'relay-sgd' && { topology: 'chain' }),
    workers: 1,
  })

describe.each(algorithms.map(({ id }) => id))('equations of %s', (id: AlgorithmId) => {
  const config = configOf(id)
  const definition = findAlgorithm(id) ?? expect.fail()
  const { point, step, round = [] } = buildEquations(definition, config.algorithm, config.optimizer)
  const all = [...step, ...round]

  it('can be rendered with letters and with numbers', () => {
    for (const macros of [
      { ...letterMacros, ...buildRuleConstantMacros(config.algorithm) },
      buildNumberMacros(getSymbolValues(config, null)),
    ])
      for (const tex of [point, ...all.map(({ tex }) => tex)])
        expect(
          katex.renderToString(tex, { macros: { ...macros }, throwOnError: true, strict: 'error' }),
        ).toContain('katex-mathml')
  })

  it('include those of Adam if the algorithm can use it as its local optimizer', () => {
    if (!definition.takesOptimizer) return
    const withAdam = parseRunConfig({ ...config, optimizer: { id: 'adamw', beta2: 0.99 } })
    const lines = buildEquations(definition, withAdam.algorithm, withAdam.optimizer).step.map(
      ({ tex }) => tex,
    )
    const squares = lines.filter((tex) => tex.includes(String.raw`\secondBeta\, v_i`))
    expect(squares).toHaveLength(1)
    // The method's own momentum has made way.
    expect(lines.join()).not.toContain(String.raw`\beta\, m_i`)
    const drawn = katex.renderToString(squares[0], {
      macros: buildNumberMacros(getSymbolValues(withAdam, null)),
      throwOnError: true,
      strict: 'error',
    })
    expect(drawn).toContain('<mn>0.99</mn>')
  })

  it('have a momentum in the same place', () => {
    if (!definition.takesOptimizer) return
    const withMomentum = parseRunConfig({ ...config, optimizer: { id: 'momentum', beta1: 0.8 } })
    const lines = buildEquations(
      definition,
      withMomentum.algorithm,
      withMomentum.optimizer,
    ).step.map(({ tex }) => tex)
    const own = lines.filter((tex) => tex.includes(String.raw`\firstBeta\, m_i`))
    expect(own).toHaveLength(1)
    const drawn = katex.renderToString(own[0], {
      macros: buildNumberMacros(getSymbolValues(withMomentum, null)),
      throwOnError: true,
      strict: 'error',
    })
    expect(drawn).toContain('<mn>0.8</mn>')
  })

  it('show every hyperparameter: numbers as letters, choices as lines', () => {
    for (const field of listSchemaFields(definition.hyperparameters)) {
      const { path, kind } = field
      if (kind === 'lines') continue
      if (kind !== 'number') {
        const drawn = (kind === 'choice' ? field.options : [false, true]).map((option) =>
          JSON.stringify(
            buildEquations(definition, { ...config.algorithm, [path]: option }, config.optimizer),
          ),
        )
        expect(new Set(drawn).size, path).toBe(drawn.length)
      } else if (path !== 'localSteps' && path !== 'resetInterval')
        expect([point, ...all.map(({ tex }) => tex)].join()).toContain(`\\${path}`)
      else expect(round).not.toEqual([])
    }
  })

  it('include an exchange if the algorithm sends something', () => {
    expect(all.some(({ sends }) => sends)).toBe(!['local', 'centralized'].includes(id))
  })
})

it('renders the accents and indices of a typed rule', () => {
  const algorithm = {
    id: 'own-rule',
    rule: 'm̂ = β_1 m̂ + g\nv_2 = v_2 + m̂\nx = x - eta (m̂ + v_2)\nβ_1 = 0.9',
  } as const
  const { step } = buildEquations(
    findAlgorithm(algorithm) ?? expect.fail(),
    algorithm,
    parseRunConfig({}).optimizer,
  )
  expect(step[0].tex).toContain(String.raw`\hat{m}_i`)
  for (const { tex } of step) {
    const macros = { ...letterMacros, ...buildRuleConstantMacros(algorithm) }
    expect(katex.renderToString(tex, { macros, throwOnError: true, strict: 'error' })).toContain(
      'katex-mathml',
    )
  }
})

it('tell whether the gradient is taken before or after an exchange', () => {
  const linesBefore = (rule: string) => {
    const algorithm = { id: 'own-rule', rule } as const
    return (
      buildEquations(
        findAlgorithm(algorithm) ?? expect.fail(),
        algorithm,
        parseRunConfig({}).optimizer,
      ).linesBefore ?? 0
    )
  }
  expect(linesBefore('x = mix(x), x = x - eta g')).toBe(0)
  expect(linesBefore('x = mix(x), g = grad(x), x = x - eta g')).toBe(1)
})

it('writes numbers as TeX', () => {
  expect([0.9, 624, 0.1 + 0.2, 2.5e-7].map(formatTexNumber)).toEqual([
    '{0.9}',
    '{624}',
    '{0.3}',
    String.raw`{2.5 \cdot 10^{-7}}`,
  ])
})

it('averages over clients, whose number of local steps depends on their shards', () => {
  const config = parseRunConfig({ algorithm: { id: 'scaffold' }, clients: 100, clientsPerRound: 5 })
  expect(getSymbolValues(config, null)).toEqual({
    learningRate: 0.01,
    weightDecay: 0.0001,
    workers: 5,
  })
})
