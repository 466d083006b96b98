/*
 * The bar that says who has declined a run and why, and that asks an owner to agree where secure
 * aggregation cannot work.
 */

import { Button } from '@mantine/core'
import type { ShownTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import type { DataKind } from '../../../../cluster/index.ts'
import { listOpenQuestions } from './questions.ts'
import { termsTexts as words } from './texts.ts'
import { useOwnTerms } from './use-terms.ts'
import './terms.css'

export function TermsBar() {
  const terms = useOwnTerms()
  const tabs = useLab(({ room }) => room.tabs)
  // This tab's own terms are taken from here, and not from the host's copy of them.
  const currentTabs = tabs.map((tab) => (tab.self ? { ...tab, ...terms.getState() } : tab))
  const questions = listOpenQuestions(currentTabs)
  const ownKinds = questions.filter(({ tab }) => tab.self).map(({ kind }) => kind)
  const awaitedNames = new Set(questions.flatMap(({ tab }) => (tab.self ? [] : tab.name)))
  return (
    <section className="terms-bar" aria-label={words.bar} aria-live="polite">
      {ownKinds.map((kind) => (
        <p key={kind}>
          <span>{words.question(kind)}</span>
          <Button onClick={() => terms.agree(kind)}>{words.agree}</Button>
        </p>
      ))}
      {awaitedNames.size > 0 && <p>{words.waitingFor([...awaitedNames])}</p>}
      {currentTabs.map((tab) => (
        <Refusal key={tab.id} tab={tab} />
      ))}
    </section>
  )
}

function Refusal({ tab: { self, name, declined } }: { tab: ShownTab }) {
  // A lack of secure aggregation is among the open questions.
  if (!declined || declined.term === 'secureAggregation') return null
  return (
    <p>
      <span>{words.declined(self ? null : name, declined.reason)}</span>
      {self && declined.term === 'maxEpsilon' && <RaiseEpsilonButton kind={declined.kind} />}
    </p>
  )
}

function RaiseEpsilonButton({ kind }: { kind: DataKind }) {
  const terms = useOwnTerms()
  const maxEpsilon = terms.suggestHigherEpsilon(kind)
  if (maxEpsilon <= terms.get(kind).maxEpsilon) return null
  return (
    <Button variant="default" onClick={() => terms.choose(kind, { maxEpsilon })}>
      {words.raiseEpsilon(maxEpsilon)}
    </Button>
  )
}
