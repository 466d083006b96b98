import { Checkbox, Stack, TextInput } from '@mantine/core'
import { useState } from 'react'
import { useLab } from '../../../../app/api/lab.ts'
import { type DataKind, epsilonRange, roundUpEpsilon } from '../../../../cluster/index.ts'
import { readNumberInRange } from '../../../../engine/index.ts'
import { termsTexts as words } from './texts.ts'
import { useOwnTerms } from './use-terms.ts'
import './terms.css'

/** The fields in which an owner chooses the terms of their data. No host or lock overrides them. */
export function TermsFields({ kind }: { kind: DataKind }) {
  const terms = useOwnTerms()
  const { differentialPrivacy } = terms.get(kind)
  // The box is ticked again when a device enters to which the owner has not agreed.
  const hasAgreed = useLab(() => terms.hasAgreed(kind))
  return (
    <fieldset className="terms">
      <legend>{words.title(kind)}</legend>
      <Stack gap={8}>
        <Checkbox
          label={words.secureAggregation}
          description={words.secureAggregationHelp}
          checked={!hasAgreed}
          onChange={({ target }) =>
            target.checked ? terms.choose(kind, { secureAggregation: true }) : terms.agree(kind)
          }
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
