import { Group, Textarea, TextInput } from '@mantine/core'
import { useRef } from 'react'
import { ruleOf } from '../../../engine/index.ts'
import { nameOfRule, numbersInRule, withNumber, withRuleName } from '../../../library/index.ts'
import { setDraft } from '../../lab/page-actions.ts'
import { useLab } from '../../lab/store.ts'
import { updateRuleTexts } from './texts.ts'

/** Writes a rule into the form for the next run. */
export const setRule = (rule: string): void =>
  setDraft({ ...useLab.getState().draft, 'algorithm.id': 'own-rule', 'algorithm.rule': rule })

/** Somebody's own rule, with its numbers as fields. Mistakes are named while one types. */
export function RuleEditor({ label, text }: { label: string; text: string }) {
  const found = ruleOf(text)
  const problems = 'problems' in found ? found.problems : []
  // A number whose field is empty for a moment keeps its field.
  const known = useRef(new Set<string>())
  const numbers = numbersInRule(text).filter(
    ({ name, typed }) => typed !== '' || known.current.has(name),
  )
  known.current = new Set(numbers.map(({ name }) => name))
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
        value={text}
        error={
          problems.length > 0 &&
          problems.map(({ line, message }) => (
            <span key={`${line} ${message}`}>{updateRuleTexts.problem(line, message)}</span>
          ))
        }
        onChange={(event) => setRule(event.currentTarget.value)}
      />
      <Group gap={8} align="end">
        {numbers.map(({ name, typed }) => (
          <TextInput
            key={name}
            className="rule-number"
            label={name.replace('\\', '')}
            inputMode="decimal"
            autoComplete="off"
            value={typed}
            onChange={(event) => setRule(withNumber(text, name, event.currentTarget.value))}
          />
        ))}
        <TextInput
          flex="1 1 140px"
          label={updateRuleTexts.ruleName}
          maxLength={60}
          autoComplete="off"
          value={nameOfRule(text)}
          onChange={(event) => setRule(withRuleName(text, event.currentTarget.value))}
        />
      </Group>
    </div>
  )
}
