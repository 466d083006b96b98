/*
 * The editor for an update rule that the user types as text. Each numeric constant that the rule
 * defines also gets an input field, and errors are reported while the user types.
 */

import { Group, Textarea, TextInput } from '@mantine/core'
import { useRef } from 'react'
import { compileRule } from '../../../engine/index.ts'
import {
  listRuleNumbers,
  readRuleName,
  setRuleName,
  setRuleNumber,
} from '../../../library/index.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { useLab } from '../../lab/store.ts'
import { updateRuleTexts } from './texts.ts'

/** Writes a rule into the form for the next run. */
export const setRule = (rule: string): void =>
  setDraft({ ...useLab.getState().draft, 'algorithm.id': 'own-rule', 'algorithm.rule': rule })

export function RuleEditor({ label, text: ruleText }: { label: string; text: string }) {
  const parseResult = compileRule(ruleText)
  const problems = 'problems' in parseResult ? parseResult.problems : []
  // A constant keeps its input field while the user has emptied it for a moment.
  const shownConstantNames = useRef(new Set<string>())
  const constants = listRuleNumbers(ruleText).filter(
    ({ name, typed: typedValue }) => typedValue !== '' || shownConstantNames.current.has(name),
  )
  shownConstantNames.current = new Set(constants.map(({ name }) => name))
  return (
    <div className="rule-editor">
      <Textarea
        name="algorithm.rule"
        label={label}
        description={updateRuleTexts.notationHelp}
        classNames={{ input: 'rule-text' }}
        autosize
        minRows={4}
        maxRows={24}
        spellCheck={false}
        autoCapitalize="none"
        autoComplete="off"
        value={ruleText}
        error={
          problems.length > 0 &&
          problems.map(({ line, message }) => (
            <span key={`${line} ${message}`}>{updateRuleTexts.problem(line, message)}</span>
          ))
        }
        onChange={(event) => setRule(event.currentTarget.value)}
      />
      <Group gap={8} align="end">
        {constants.map(({ name, typed: typedValue }) => (
          <TextInput
            key={name}
            className="rule-number"
            label={name.replace('\\', '')}
            inputMode="decimal"
            autoComplete="off"
            value={typedValue}
            onChange={(event) => setRule(setRuleNumber(ruleText, name, event.currentTarget.value))}
          />
        ))}
        <TextInput
          flex="1 1 140px"
          label={updateRuleTexts.ruleName}
          maxLength={60}
          autoComplete="off"
          value={readRuleName(ruleText)}
          onChange={(event) => setRule(setRuleName(ruleText, event.currentTarget.value))}
        />
      </Group>
    </div>
  )
}
