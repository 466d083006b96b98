import { describe, expect, it } from 'vitest'
import { tryRule } from '../../app/dashboard/update-rule/try-rule.ts'
import {
  describeRuleDifferences as apart,
  formatRuleInOneLine as inOneLine,
  listRuleNumbers as numbersIn,
  setRuleNumber,
} from '../../library/index.ts'
import { createRuleAlgorithm, listProgramTransfers } from '../algorithms/from-rule/algorithm.ts'
import type { RosterChangeContext } from '../algorithms/types.ts'
import { createPlainVectorSpace } from '../backends/plain/device.ts'
import { Memory } from '../base/memory.ts'
import { randomStream } from '../base/random.ts'
import { compileRule, getRuleProgram } from './compile.ts'
import { type Expression, parseRule } from './syntax.ts'

const problemsOf = (text: string) => {
  const found = compileRule(text)
  return 'problems' in found ? found.problems.map(({ line, message }) => `${line}: ${message}`) : []
}

it.each([
  [
    'x = x - eta m\nm = beta m + g',
    '2: “beta” has no value. If it is a number, add a line such as beta = 0.9; if a vector, one that changes it',
  ],
  ['x = x - eta g\nx = x + mix(c) - c', '2: “c” is sent, but never changes'],
  [
    'x = mix(x - eta tanh(g))',
    '1: there is no function “tanh”; allowed: mix, average, compress, grad, senderAverage, muon, sign, sqrt, abs, norm. If it is a number, add a line such as tanh = 0.9',
  ],
  ['x = x - sqrt(-1) g', '1: a negative number has no square root'],
  ['x = mix(x - eta g)\nx_role = main', '2: “x_role” is one of: model, tracker, plain'],
  ['x = mix(x - eta g)\ny_role = plain', '2: “y_role” is for a vector that is sent; these are: x'],
  ['x = x - eta', '1: a number is added to a vector, or taken from one'],
  [
    'm = 0.9 m + g\nx = x - eta g',
    '1: “m” is computed here, but no line uses it to change the model',
  ],
  ['x = mix(x)', '1: no line uses the gradient g, so nothing would be learned'],
  ['m = g', '1: no line changes the model x: add one such as x = x - eta g'],
  [
    'x = x - eta g\nevery K steps: x = mix(x)\nK = 2.5',
    '2: “every … steps” takes a whole number from 1 to 10,000; got 2.5',
  ],
  [
    'x = x - eta g\nevery 4 steps x = mix(x)',
    '2: write “every K steps:”, with a colon, and K = 4 in a line of its own',
  ],
  [
    'x = x - eta g / 2 eta',
    '1: after “/”, put brackets around all that you divide by, as in a / (K eta)',
  ],
  ['x = (x - eta g', '1: a bracket is not closed in “(x - eta g”'],
  ['eta = 0.1\nx = x - eta g', '1: “eta” is the learning rate, which the run sets'],
  [
    'x = x - eta (g + grad(x - eta g))',
    '1: a step has one gradient, and this would be a second one, at another point',
  ],
  [
    'x = x - eta g_mean\nevery 4 steps: x = mix(x)',
    '1: “g_mean” is known at the end of a round: use it after “every K steps:”',
  ],
  ['x = x - a g\na = b a\nb = 2', '2: “a” follows only from itself, so it would stay zero'],
  [
    'x = x - eta g\nevery 4 steps:\nx = mix(x)',
    '2: nothing happens after “every … steps:”. Write it on the same line, or indent the lines below that belong to it',
  ],
  ['x = x - a g\na = 1,000', '2: got “1,000”; it can mean 1 or 1000, so write one of these'],
  [
    'x = x - eta g\nevery K steps: x = mix(x)\nK = 2.000',
    '2: the number of steps can be 2 or 2000: write one of these',
  ],
  ['x = x - a g\na = 90%', '2: got “90%”; write 0.9 for 90 %'],
  ['x = x - a g\na = 1e999', '2: got “1e999”, which is too large; allowed: numbers up to 3e38'],
  ['x = x - a g\na = 1 / 0', '2: nothing can be divided by 0'],
  ['x = x - g / a\na = 0', '1: nothing can be divided by “a”, which is 0'],
  [
    'x = x - 0 9 g',
    '1: “0 9” can be one number or two: write it without a space, or a * between them',
  ],
  [
    'x = x - eta g (2.1)',
    '1: “(2.1)” can be the number of an equation, or a factor: leave it out, or write the factor first',
  ],
  [
    'x = mix(x, g)',
    '1: “,” has no place in “mix(x, g)”; brackets hold one vector, as in mix(x), and elsewhere a comma comes before the next name and its “=”',
  ],
  ['x = ж - eta g', '1: “ж” has no place in “ж - eta g”. Names have only Latin and Greek letters'],
  ['x = "1"', '1: “"” has no place in “"1"”. Known are + - * / and brackets'],
])('%j is refused: %s', (text, message) => {
  expect(problemsOf(text)).toContain(message)
})

it('names every mistake, in the order of the lines', () => {
  expect(
    problemsOf('y = x ^ 3\n\nx = x - eta g\nz = (x').map((problem) => problem.split(':')[0]),
  ).toEqual(['1', '4'])
})

it('reads what is copied from a paper', () => {
  expect(
    problemsOf(
      'm_i ← β m_i + g_i   # heavy ball\nx_i ← x_i − η m_i, β = 0.9\nevery 4 steps:  x_i = mix(x_i)',
    ),
  ).toEqual([])
})

/** Rules as papers and their LaTeX sources print them, and what they mean. */
const printed = [
  [
    String.raw`m_i^{(t)} = \beta \hat{m}_i^{(t-1)} + g_i^{(t)}
x_i^{(t+\frac{1}{2})} = x_i^{(t)} - \eta m_i^{(t)}
x_i^{(t+1)} = \sum_{j \in \mathcal{N}_i} w_{ij} x_j^{(t+\frac{1}{2})}
d_i^{(t)} = \frac{x_i^{(t)} - x_i^{(t+1)}}{\eta}
\hat{m}_i^{(t)} = \mu \hat{m}_i^{(t-1)} + (1-\mu) d_i^{(t)}`,
    'm = beta m_hat + g\nx = x - eta m\nx = mix(x)\nd = (x_before - x) / eta\nm_hat = mu m_hat + (1 - mu) d',
  ],
  [
    String.raw`u_i^{r+1} = \beta u_i^r + \nabla F_i(x_i^r; \xi_i^r)
x_i^{r+1} \leftarrow \sum_{j=1}^n W_{ij} x_j^r - \eta (u_i^{r+1} - c_i^r) \\
c_i^{r+1} = \sum_j W_{ij} \left( c_j^r - u_j^{r+1} \right) + u_i^{r+1}`,
    'u = beta u + grad(x)\nx = mix(x) - eta (u - c)\nc = mix(c - u) + u',
  ],
  [
    'm_{t+1}^{(i)} = β_1 m_t^{(i)} + g_t^{(i)}\nx_{t+1}^{(i)} = 1/N Σ_j (x_t^{(j)} − η m_{t+1}^{(j)})',
    'm = beta_1 m + g\nx = average(x - eta m)',
  ],
  [
    'm̂ = β m̂ + g\nx = ∑_j w_ij (x_j − η m̂_j)\nevery K steps:\n  c = c + x\nλ = 2',
    'm_hat = beta m_hat + g\nx = mix(x - eta m_hat)\nevery K steps:\n  c = c + x\nlambda = 2',
  ],
]

it.each(printed)('reads %j', (text, meant) => {
  expect(parseRule(text)).toEqual(parseRule(meant))
  expect(parseRule(text).problems).toEqual([])
})

const HEAVY_BALL = 'm = 0.9 m + g\nx = x - eta m'
const NOW_AND_THEN = 'x = x - eta g\nevery 4 steps:  x = mix(x)\nx = x - 0.1 x'

/** The same rules as people copy or type them. */
it.each([
  ['a decimal comma', 'm = 0,9 m + g\nx = x - eta m', HEAVY_BALL],
  ['the numbers of equations', 'm = 0.9 m + g   (3)\nx = x − η m,   (4)', HEAVY_BALL],
  ['the numbers of lines', '9: m ← 0.9 m + g ▷ momentum\n10: x ← x − η m', HEAVY_BALL],
  ['a list', '• m = 0.9 m + g\n• x = x - eta m', HEAVY_BALL],
  ['one line', 'm = 0.9 * m + g; x = x - eta * m;', HEAVY_BALL.replace('\n', ', ')],
  [
    'LaTeX',
    String.raw`\begin{align} m &= 0.9\,m + g \\ x &= x - \eta\,m \tag{4} \end{align}`,
    'm = 0.9 m + g, x = x - eta m',
  ],
  [
    'an algorithm in LaTeX',
    '\\State $m \\gets 0.9 m + g$ \\Comment{momentum}\n$x \\gets x - \\eta m$ % step',
    HEAVY_BALL,
  ],
  ['a chat', '\\[ m = 0.9 m + g \\]\n`x = x - eta m`', HEAVY_BALL],
  ['a Chinese keyboard', 'm ＝ ０．９ m ＋ g；\nx ＝ x － eta m。', HEAVY_BALL],
  ['Word', '𝑚 = 0.9𝑚 + 𝑔\n𝑥 = 𝑥 – 𝜂𝑚', HEAVY_BALL],
  ['MathML and invisible signs', 'm = 0.9⋅m + g\u200b\nx = x − η\u2062m', HEAVY_BALL],
  [
    'a formula of a web page, in pieces and whole',
    'm\n=\n0.9\nm\n+\ng\nm=0.9m+g\nx = x - eta m',
    '\n\n\n\n\n\nm = 0.9 m + g\nx = x - eta m',
  ],
  [
    'a formula of a page with its source',
    'mt=0.9mt−1+gtm_t = 0.9 m_{t-1} + g_tmt\u200b=0.9mt−1\u200b+gt\u200b\nx = x - eta m',
    HEAVY_BALL,
  ],
  [
    'what is done twice in one line',
    'x=mix(x), x=x-g, x=mix(x)',
    'x = mix(x) , x = x - g , x = mix(x)',
  ],
  ['Wikipedia', 'm = 0.9 m + g {\\displaystyle m=0.9\\,m+g}\nx = x - eta m', HEAVY_BALL],
  ['small letters', 'mₜ₊₁ = 0.9 mₜ + gₜ\nxₜ₊₁ = xₜ − η mₜ₊₁', HEAVY_BALL],
  ['other names of the model', 'm = 0.9 m + g\nθ = θ - η m', HEAVY_BALL],
  [
    'a PDF file with steps below',
    'β1 = 0.9\nmt+1 = β1mt + gt (1)\nxt+1 = xt − ηmt+1 (2)',
    `beta_1 = 0.9\n${HEAVY_BALL.replace('0.9', 'beta_1')}`,
  ],
  ['a PDF file with steps above', 'm(t+1) = 0.9 m(t) + g(t)\nx(t+1) = x(t) − η m(t+1)', HEAVY_BALL],
  ['a program with steps', 'm[k+1] = 0.9 m[k] + g[k]\nx[k+1] = x[k] - eta*m[k+1]', HEAVY_BALL],
  [
    'indices beside steps',
    'm_{t+1,i} = 0.9 m_{t,i} + g_{t,i}\nx_{t+1,i} = x_{t,i} - η m_{t+1,i}',
    HEAVY_BALL,
  ],
  ['capitals', 'm = 0.9 M + G\nX = X - eta m', HEAVY_BALL],
  ['a long formula', 'x = x - eta g\n  - 0.1 x', 'x = x - eta g - 0.1 x'],
  ['a program', 'x -= eta * g  # step', 'x = x - (eta g)'],
  [
    'norms and roots',
    String.raw`x = x - \frac{\eta g}{\|g\|} - g ⊙ g / \sqrt{g²}`,
    'x = x - ((eta g) / (norm(g))) - g * g / sqrt(g^2)',
  ],
  ['powers of ten', 'x = x - 1.5·10⁻³ g', 'x = x - 1.5e-3 g'],
  [
    'an average',
    String.raw`x = \frac{1}{N} \sum_{j=1}^N (x_j - \eta g_j)`,
    'x = average(x - eta g)',
  ],
  [
    'a sum with other indices',
    String.raw`x = \sum_{k \in \mathcal{N}_i} w_{ik} x_k - \eta \{g\}`,
    'x = mix(x) - eta g',
  ],
  ['lines that are indented alike', NOW_AND_THEN.replace(/^/gm, '    '), NOW_AND_THEN],
  [
    'an indented list',
    '- x = x - eta g\n- every 4 steps:\n  - x = mix(x)\n- x = x - 0.1 x',
    NOW_AND_THEN.replace('  x = mix', '\n  x = mix'),
  ],
  [
    'groups of digits',
    'x = x - eta g\nevery K steps: x = mix(x)\nK = 1 002',
    'x = x - eta g\nevery K steps: x = mix(x)\nK = 1002',
  ],
])('reads %s', (_, text, meant) => {
  expect(problemsOf(text)).toEqual([])
  expect(parseRule(text)).toEqual(parseRule(meant))
})

it.each([
  ['x_i = x_i + Σ_j w_ij (x_j - x_i) - η g_i', 'the weighted sum over the neighbors is mix(x)'],
  ['x = x - eta g\nd = x^t - x^{t+1}', 'x_before is x one step ago'],
  ['x^{t+1} = x^{t-3} - eta g', 'x_before is x one step ago'],
  ['x = x - beta^t g\nbeta = 0.9', 'the powers are v^2 and 1 - beta^t'],
  ['for k = 1..K\n  x = x - eta g', 'leave out “for” and “end”'],
])('guesses nothing in %j, and says what to write: %s', (text, advice) => {
  expect(problemsOf(text).join()).toContain(advice)
})

it('reports a formula that was broken across lines as one error', () => {
  expect(problemsOf('x\nt+1\n=x\nt\n−ηg\nt')).toEqual([
    '1: this formula came apart when it was copied. Copy its LaTeX source, or type it, as in x = x - eta g',
  ])
})

it('refuses at once what is too long or too deep', () => {
  for (const part of ['Σ_a', '_a', ' ', '(', '^{', 'a', '\\hat'])
    expect(problemsOf(`x = Σ${part.repeat(3_900 / part.length)}`), part).not.toEqual([])
  expect(problemsOf('x = x - eta g\n'.repeat(41))).toEqual(['41: a rule has at most 40 lines'])
  expect(problemsOf('#'.repeat(4_001))).toEqual([
    '1: a rule has at most 4,000 characters, and this one has 4,001',
  ])
  expect(problemsOf(`x = ${'('.repeat(1_000)}g${')'.repeat(1_000)}`)).toEqual([
    '1: too many brackets',
  ])
  expect(problemsOf(`x = ${'mix('.repeat(5)}x - eta g${')'.repeat(5)}`)).toEqual([
    '1: a step can exchange 4 times, one after the other; here it is 5 times',
  ])
  const many = Array.from({ length: 30 }, (_, i) => `v${i} = v${i} + g, x = x - eta v${i}`).join(
    '\n',
  )
  expect(problemsOf(many)).toEqual([
    '1: this rule needs 31 vectors of the model’s length; allowed: 24',
  ])
})

describe('the operations of a compiled rule', () => {
  const programOf = (text: string) => {
    const found = compileRule(text)
    return 'rule' in found ? found.rule.program : expect.fail(JSON.stringify(found.problems))
  }
  const rounds = ({ step }: ReturnType<typeof programOf>) =>
    step.filter(({ kind }) => kind === 'exchange')

  it('need as many vectors as a built-in method', () => {
    expect(programOf('m = 0.9 m + g\nx = x - eta m\nevery 4 steps: x = mix(x)').vectorCount).toBe(2)
    expect(
      programOf('u = 0.9 u + g\nx = mix(x) - eta (u - c)\nc = mix(c - u) + u').vectorCount,
    ).toBe(4)
  })

  it('send independent vectors in one round, and no vector twice', () => {
    const program = programOf(
      'x = x - eta g\ny = mix(x), c = c + mix(g) - g\nx = mix(x) + y - mix(x) - eta c',
    )
    expect(rounds(program)).toMatchObject([{ vectors: [expect.anything(), expect.anything()] }])
    expect(rounds(programOf('x = mix(mix(x - eta g))'))).toHaveLength(2)
  })

  it('can exchange two vectors with each other', () => {
    const { step, vectorCount } = programOf('t = a + g, a = b, b = t\nx = x - eta a')
    expect(vectorCount).toBeLessThanOrEqual(4)
    expect(step.length).toBeLessThanOrEqual(6)
  })
})

it.each([
  ['x = x - eta g', []],
  ['m = 0.9 m + g, x = mix(x - eta m)', []],
  ['x = x - eta average(g)', ['model']],
  ['m = 0.9 m + g, x = average(x - eta m)', []],
])(
  'when others join or leave, “%s” makes these equal: %j, and all but the model begin again',
  async (text, expected) => {
    const space = createPlainVectorSpace(2)
    const memory = new Memory(space)
    const model = memory.vector('model')
    model.write(Float32Array.of(1, 2))
    const found = compileRule(text)
    const { program } = 'rule' in found ? found.rule : expect.fail()
    const compressor = { compress: () => expect.fail() }
    const worker = createRuleAlgorithm(program, {
      model,
      memory,
      compressor,
      resetCompressor: compressor,
    })
    const gradient = space.zeros()
    gradient.write(Float32Array.of(1, 1))
    const common: string[] = []
    const context = {
      learningRate: 0.5,
      size: 2,
      step: 0,
      gradient: async () => gradient,
      mix: async () => {},
      average: async () => {},
      makeEqualOnAllWorkers: async (vectors: object) => void common.push(...Object.keys(vectors)),
    } as Partial<RosterChangeContext> as RosterChangeContext
    await worker.step(context)
    await worker.onRosterChange(context)
    expect(common).toEqual(expected)
    expect([...(await model.read())]).toEqual([0.5, 1.5])
    const { vectors } = await memory.save()
    for (const [name, values] of Object.entries(vectors))
      if (name !== 'model') expect([...values], name).toEqual([0, 0])
  },
)

it('keeps vectors of any name beside the model, also after an interruption', async () => {
  const found = compileRule('model = 0.5 model + g, constructor = model, x = x - constructor')
  const { program } = 'rule' in found ? found.rule : expect.fail()
  const compressor = { compress: () => expect.fail() }
  const space = createPlainVectorSpace(1)
  const gradient = space.zeros()
  gradient.write(Float32Array.of(1))
  const context = {
    learningRate: 1,
    size: 1,
    step: 0,
    gradient: async () => gradient,
  } as Partial<RosterChangeContext> as RosterChangeContext
  let saved = await new Memory(space).save()
  for (const expected of [-1, -2.5]) {
    const memory = new Memory(space, saved)
    const model = memory.vector('model')
    await createRuleAlgorithm(program, {
      model,
      memory,
      compressor,
      resetCompressor: compressor,
    }).step(context)
    saved = await memory.save()
    expect([...saved.vectors.model]).toEqual([expected])
  }
})

it('compiles in linear time when each line uses the previous one twice', async () => {
  const numbers = Array.from({ length: 60 }, (_, i) => `n${i + 1} = 0.5 n${i} + 0.5 n${i}`)
  const vectors = Array.from({ length: 60 }, (_, i) =>
    i % 2 ? 'a = 0.5 a + 0.5 b' : 'b = 0.5 a + 0.5 b',
  )
  const text = [
    'n0 = eta',
    numbers.join(', '),
    'a = x, b = x - n60 g',
    vectors.join(', '),
    'x = mix(a)',
  ].join('\n')
  const states = await trialOf(text, 3)
  expect(states).toHaveLength(3)
})

const size = 3
const trialOf = (text: string, steps: number) => {
  const found = compileRule(text)
  if ('problems' in found) return expect.fail(JSON.stringify(found.problems))
  return tryRule(found.rule, { ...trial, steps, learningRate: new Array<number>(steps).fill(0.1) })
}
const trial = {
  problem: { curvature: [[1], [0.5], [2]], minimizer: [[1], [-2], [0.5]] },
  initial: [3],
  matrices: [
    [
      [0.5, 0.25, 0.25],
      [0.25, 0.5, 0.25],
      [0.25, 0.25, 0.5],
    ],
  ],
  weightDecay: 0,
  compress: (values: number[]) => values,
}

it('the trial of the guide’s GT-Muon rule approaches the common minimum', async () => {
  const states = await trialOf('v = mix(v + g - g_before)\nx = mix(x)\nx = x - eta muon(v)', 200)
  for (const [x] of states[199].x) expect(x).toBeCloseTo(1 / 3.5, 1)
})

const ADAM = `m = beta1 m + (1 - beta1) g
v = beta2 v + (1 - beta2) g^2
x = x - eta (m / (1 - beta1^t)) / (sqrt(v / (1 - beta2^t)) + epsilon)
beta1 = 0.9, beta2 = 0.999, epsilon = 1e-8`

describe('functions of vectors', () => {
  /** The models of one worker with three weights, of which the last has no gradient. */
  async function descend(text: string, steps: number) {
    const found = compileRule(text)
    const states = await tryRule(
      'rule' in found ? found.rule : expect.fail(JSON.stringify(found)),
      {
        ...trial,
        problem: { curvature: [[1, 2, 0]], minimizer: [[0, 2, 0]] },
        initial: [3, 0, 1],
        matrices: [[[1]]],
        steps,
        learningRate: new Array<number>(steps).fill(0.1),
      },
    )
    return states[steps - 1].x[0]
  }

  // The first gradient is (3, -4, 0).
  it.each([
    ['sign(g)', [1, -1, 0]],
    ['abs(g)', [3, 4, 0]],
    ['g / norm(g)', [0.6, -0.8, 0]],
    ['sqrt(g g + 16)', [5, Math.sqrt(32), 4]],
    ['(1 / g) * compress(g)^2', [3, -4, 0]],
    ['sqrt(4) g', [6, -8, 0]],
    ['sign(g), sign = 2', [6, -8, 0]],
  ])('x = x - %s', async (direction, expected) => {
    expect(await descend(`x = x - ${direction}`, 1)).toEqual(
      [3, 0, 1].map((x, i) => expect.closeTo(x - expected[i], 6)),
    )
  })

  it('give Adam as its paper has it', async () => {
    let [x, m, v] = [3, 0, 0]
    for (let t = 1; t <= 20; t++) {
      m = 0.9 * m + 0.1 * x
      v = 0.999 * v + 0.001 * x * x
      x -= (0.1 * (m / (1 - 0.9 ** t))) / (Math.sqrt(v / (1 - 0.999 ** t)) + 1e-8)
    }
    expect((await descend(ADAM, 20))[0]).toBeCloseTo(x, 6)
  })
})

describe('the role of a sent vector', () => {
  const MOMENTUM = 'm = 0.9 m + 0.1 g'
  it.each([
    ['y = mix(y + g - g_before)', 'tracker'],
    ['y = mix(y) + g - g_before', 'tracker'],
    [`${MOMENTUM}, y = mix(y + m - m_before)`, 'tracker'],
    ['m = 0.999 m + g, y = mix(y + m - m_before)', 'tracker'],
    [`old = m, ${MOMENTUM}, y = mix(y + m - old)`, 'tracker'],
    [`d = 0.1 (g - m), m = m + d, y = mix(y + d)`, 'tracker'],
    ['u = g / norm(g), y = mix(y + u - u_before)', 'tracker'],
    ['y = mix(0.9 y + g - g_before)', 'tracker'],
    ['y = mix(0.9 y + g)', 'momentum'],
    ['y = mix(y + g)', 'momentum'],
    ['y = mix(g)', 'momentum'],
    ['y = mix(0.9 y + g), y_role = tracker', 'tracker'],
    ['y = mix(y + g - g_before), y_role = plain', 'momentum'],
  ])('in %j is sent as %s', (lines, kind) => {
    expect(listKinds(`${lines}\nx = mix(x) - eta y`)).toEqual(['model', kind])
  })

  it.each([
    'x = mix((1 - 0.01 eta) x - eta g)',
    'x = mix(x - eta sign(g))',
    'z = x - eta g, x = z\nevery 9 steps: x = mix(z)',
    'x = x - eta g\nevery 9 steps: x = mix(x_mean)',
  ])('in %j is that of the model', (text) => expect(listKinds(text)).toEqual(['model']))

  const listKinds = (text: string) =>
    listProgramTransfers(getRuleProgram(text)).flatMap(({ vectors }) => vectors)
})

/**
 * What a rule says, line by line, without any thought of vectors that could be saved: one number
 * for each worker.
 */
function plainly(text: string, steps: number): number[] {
  const { rule } = parseRule(text)
  const [W] = trial.matrices
  const values = new Map([['x', new Array<number>(size).fill(3)]])
  const current = (name: string) => values.get(name) ?? new Array<number>(size).fill(0)
  const [before, start, sum] = [
    new Map<Expression, number[]>(),
    new Map([['x', current('x')]]),
    new Map<string, number[]>(),
  ]
  const names = ['x', 'a', 'b', 'c', 'g']
  const evaluate = (of: Expression): number[] => {
    switch (of.kind) {
      case 'number':
        return new Array<number>(size).fill(of.value)
      case 'name': {
        if (of.name === 'eta') return new Array<number>(size).fill(0.1)
        if (of.moment === 'start') return start.get(of.name) ?? new Array<number>(size).fill(0)
        if (of.moment === 'mean') return (sum.get(of.name) ?? []).map((value) => value / 3)
        if (!of.moment) return current(of.name)
        const earlier = before.get(of) ?? new Array<number>(size).fill(of.name === 'x' ? 3 : 0)
        before.set(of, current(of.name))
        return earlier
      }
      case 'call': {
        const inner = evaluate(of.operand)
        return of.name === 'mix'
          ? W.map((row) => row.reduce((total, w, j) => total + w * inner[j], 0))
          : inner
      }
      case 'math':
        return evaluate(of.operand).map(Math.abs)
      case 'sum':
        return of.parts
          .map((part) => evaluate(part.operand).map((value) => part.sign * value))
          .reduce((p, q) => p.map((value, i) => value + q[i]))
      case 'product':
        return of.parts
          .map((part) => evaluate(part.operand))
          .reduce((p, q) => p.map((value, i) => value * q[i]))
    }
  }
  for (let step = 0; step < steps; step++) {
    const { curvature, minimizer } = trial.problem
    values.set(
      'g',
      current('x').map((x, i) => curvature[i][0] * (x - minimizer[i][0])),
    )
    for (const { name, value } of rule.steps) values.set(name, evaluate(value))
    for (const name of names)
      sum.set(
        name,
        current(name).map((value, i) => value + (sum.get(name)?.[i] ?? 0)),
      )
    if ((step + 1) % 3 !== 0) continue
    for (const { name, value } of rule.round?.lines ?? []) values.set(name, evaluate(value))
    for (const name of names) start.set(name, current(name))
    sum.clear()
  }
  return current('x')
}

it('matches the sequential evaluation of its lines, for random rules', {
  tags: 'long',
}, async () => {
  const random = randomStream(7, 'rules')
  const pick = <T>(all: readonly T[]): T => all[random.integer(all.length)]
  const expression = (names: readonly string[], depth = 0): string =>
    Array.from({ length: 1 + random.integer(3) }, () => {
      const atom =
        random.integer(4) === 0 && depth < 2
          ? `${pick(['mix', 'compress', 'mix', 'abs', '0.1 a * norm'])}(${expression(names, depth + 1)})`
          : pick(names)
      return random.integer(3) === 0 ? atom : `0.${1 + random.integer(5)} ${atom}`
    }).join(pick([' + ', ' - ']))
  const lines = (count: number, names: readonly string[]) =>
    Array.from({ length: count }, () => `${pick(['a', 'b', 'c', 'x'])} = ${expression(names)}`)
  const kept = ['x', 'a', 'b', 'c', 'x_before', 'a_before', 'x_start']
  let tried = 0
  for (let i = 0; i < 1_500; i++) {
    const text = [
      ...lines(1 + random.integer(4), [...kept, 'g', 'g_before']),
      'x = x - eta g + 0.1 a - 0.1 b + 0.1 c',
      'every 3 steps:',
      ...lines(1 + random.integer(3), [...kept, 'a_mean', 'g_mean', 'x_mean']).map(
        (line) => `  ${line}`,
      ),
    ].join('\n')
    if ('problems' in compileRule(text)) continue
    tried++
    const expected = plainly(text, 8)
    const actual = (await trialOf(text, 8)).at(-1)?.x.flat() ?? []
    const largest = Math.max(1, ...expected.map(Math.abs))
    for (const [k, value] of actual.entries())
      expect(Math.abs(value - expected[k]) / largest, text).toBeLessThan(1e-9)
  }
  expect(tried).toBeGreaterThan(100)
})

it('replaces a constant in place in the rule’s text', () => {
  const text = 'x = x - eta g\nevery K steps: x = mix(x)\nK = 4, beta = 0.9 # two'
  expect(numbersIn(text)).toEqual([
    { name: 'K', typed: '4' },
    { name: 'beta', typed: '0.9' },
  ])
  expect(setRuleNumber(text, 'beta', '0.5')).toBe(text.replace('0.9', '0.5'))
  expect(numbersIn('β = 0.9, \\mu = 1\nx = β x').map(({ name }) => name)).toEqual(['β', '\\mu'])
  expect(setRuleNumber('β = 0.9', 'β', '0.5')).toBe('β = 0.5')
  expect(numbersIn('a = 0,9, b = 1 002,\nc = −1e-3').map(({ typed }) => typed)).toEqual([
    '0,9',
    '1 002,',
    '−1e-3',
  ])
})

it('keeps a number that is being typed with a comma', () => {
  let text = 'beta = , K = 4'
  for (const key of '0,95') text = setRuleNumber(text, 'beta', numbersIn(text)[0].typed + key)
  expect(text).toBe('beta = 0,95, K = 4')
})

it('is named by the lines in which it differs from other rules', () => {
  const rule =
    'm = beta m + g\nx = x - eta m\nevery K steps:\n  x = mix(x)\nbeta = 0.9, K = 4 # usual'
  const other = rule.replace('mix', 'average').replace('4', '8')
  expect(inOneLine(rule)).toBe(
    'm = beta m + g, x = x - eta m, every K steps: x = mix(x), beta = 0.9, K = 4',
  )
  expect(apart(rule, [rule.replace('0.9', '0.5')])).toBe('beta = 0.9')
  expect(apart(rule, [rule, other])).toBe('every K steps: x = mix(x), K = 4')
  expect(apart(rule, [rule])).toBe('')
})
