import { Checkbox, Stack, TextInput } from '@mantine/core'
import { useState } from 'react'
import { type DataKind, epsilonRange, roundUpEpsilon } from '../../../../cluster/index.ts'
import { readNumberInRange } from '../../../../engine/index.ts'
import { termsTexts as words } from './texts.ts'
import { useOwnTerms } from './use-terms.ts'
import './terms.css'

/** The fields in which an owner chooses the terms of their data. No host or lock overrides them. */
export function TermsFields({ kind }: { kind: DataKind }) {
  const terms = useOwnTerms()
  const { secureAggregation, differentialPrivacy } = terms.get(kind)
  return (
    <fieldset className="terms">
      <legend>{words.title(kind)}</legend>
      <Stack gap={8}>
        <Checkbox
          label={words.secureAggregation}
          description={words.secureAggregationHelp}
          checked={secureAggregation}
          onChange={({ target }) => terms.choose(kind, { secureAggregation: target.checked })}
        />
        <Checkbox
          label={words.differentialPrivacy}
          description={words.differentialPrivacyHelp(kind)}
          checked={differentialPrivacy}
          onChange={({ target }) => terms.choose(kind, { differentialPrivacy: target.checked })}
        />
        {differentialPrivacy && <EpsilonField kind={kind} />}
      </Stack>
    </fieldset>
  )
}

/** A typed value counts once the user leaves the field, because a half-typed one could end a run. */
function EpsilonField({ kind }: { kind: DataKind }) {
  const terms = useOwnTerms()
  const { maxEpsilon, spentRho } = terms.get(kind)
  const [typedText, setTypedText] = useState<string | null>(null)
  const { value, message } = readNumberInRange(typedText ?? String(maxEpsilon), epsilonRange)
  const applyTypedText = () => {
    if (typedText === null || value === null) return
    terms.choose(kind, { maxEpsilon: value })
    setTypedText(null)
  }
  return (
    <TextInput
      label={words.maxEpsilon}
      description={words.maxEpsilonHelp(roundUpEpsilon(spentRho))}
      inputMode="decimal"
      value={typedText ?? String(maxEpsilon)}
      error={value === null && message}
      onChange={({ target }) => setTypedText(target.value)}
      onBlur={applyTypedText}
      onKeyDown={({ key }) => key === 'Enter' && applyTypedText()}
    />
  )
}
