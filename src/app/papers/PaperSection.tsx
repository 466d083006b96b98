/*
 * One paper on the page “Papers”: its claim, our verdict, a figure, and how to check it.
 */

import { type ReactNode, useEffect, useId, useRef } from 'react'
import { findAlgorithm, formatPseudocode } from '../../engine/index.ts'
import { type PaperId, papers } from '../base/papers.ts'
import { siteLinks } from '../base/site.ts'
import { useLab } from '../lab/store.ts'
import { paperTexts as texts } from './texts.ts'

interface Props {
  id: PaperId
  verdict: string
  /** its figure and its button */
  children: ReactNode
}

export function PaperSection({ id, verdict, children }: Props) {
  const { name, title, authors, arxiv, claim } = papers[id]
  const headingId = useId()
  const section = useRef<HTMLElement>(null)
  const isSelected = useLab(({ paper }) => paper === id)
  useEffect(() => {
    if (!isSelected) return
    section.current?.focus({ preventScroll: true })
    section.current?.scrollIntoView()
  }, [isSelected])
  return (
    <section ref={section} className="paper" aria-labelledby={headingId} tabIndex={-1}>
      <header>
        <h2 id={headingId}>{name}</h2>
        <p className="dim">
          {authors}:{' '}
          <a href={`https://arxiv.org/abs/${arxiv}`} target="_blank" rel="noreferrer">
            {title}
          </a>
        </p>
      </header>
      <dl>
        <dt>{texts.claim}</dt>
        <dd>{claim}</dd>
        <dt>{texts.verdict}</dt>
        <dd>{verdict}</dd>
      </dl>
      {children}
      <Sources id={id} />
    </section>
  )
}

/** The pseudocode, commands and links with which a reader can check the figure. */
function Sources({ id }: { id: PaperId }) {
  const { algorithms, experiments, scene } = papers[id]
  const labCommand = useLab(({ signaling }) => signaling.command) ?? 'node scripts/lab.mjs'
  // The scale `night` is a shortened version of an experiment.
  const commands = experiments.map((name) => `${labCommand} paper ${name} --scale night`)
  return (
    <div className="paper-sources">
      {algorithms.map((algorithm) => (
        <Pseudocode key={algorithm} algorithm={algorithm} />
      ))}
      <div className="wide">
        <h3>{texts.repeat}</h3>
        <pre>{commands.join('\n')}</pre>
        <p>
          <a
            href={`manual/docs/results.html#${texts.manualSections[id]}`}
            target="_blank"
            rel="noreferrer"
          >
            {texts.manual}
          </a>{' '}
          ·{' '}
          <a href={`${siteLinks.Playground}?show=${scene}`} target="_blank" rel="noreferrer">
            {texts.playground}
          </a>
        </p>
      </div>
      <p className="dim wide">{texts.caveats[id]}</p>
    </div>
  )
}

function Pseudocode({ algorithm }: { algorithm: string }) {
  const definition = findAlgorithm(algorithm)
  if (!definition) return null
  return (
    <div>
      <h3>{definition.title}</h3>
      <pre>{formatPseudocode(definition, definition.hyperparameters.parse({}))}</pre>
      <p className="dim">src/engine/algorithms/{algorithm}.ts</p>
    </div>
  )
}
