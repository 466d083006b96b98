import { ActionIcon, Tooltip } from '@mantine/core'
import { CheckIcon, TerminalIcon } from 'lucide-react'
import { useEffect, useState } from 'react'
import { CopyButton } from '../../../../app/api/widgets.ts'
import { readSettingsResponse } from '../../../../cluster/index.ts'
import type { RunConfig } from '../../../../engine/index.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { buildRepeatCommand, formatRepeatCommand } from '../../../../library/index.ts'
import { LAB_SETTINGS_FILE } from '../../../../p2p/index.ts'
import type { Method } from '../../figures/methods.ts'
import { resultTexts as texts } from './texts.ts'

/** A button that copies the command with which `lab simulate` repeats the first run of a row. */
export function CopyCommand({ method: { name, config } }: { method: Method }) {
  const labCommand = useLabCommand()
  return (
    <CopyButton
      value={() => (config ? formatRepeatCommand(buildRepeatCommand({ config }), labCommand) : '')}
    >
      {({ copied, copy }) => (
        <Tooltip
          label={
            copied ? (
              texts.command.copied
            ) : config ? (
              <CommandHint config={config} start={labCommand} />
            ) : (
              texts.command.unknown
            )
          }
          events={{ hover: true, focus: true, touch: false }}
        >
          {/* The button can get the focus while it is disabled, so that its tooltip can say why. */}
          <ActionIcon
            variant="subtle"
            color="gray"
            size="sm"
            aria-label={copied ? texts.command.copied : texts.command.copy(name)}
            aria-disabled={!config}
            data-disabled={!config || undefined}
            onClick={() => config && copy()}
          >
            {copied ? <CheckIcon size={15} /> : <TerminalIcon size={15} />}
          </ActionIcon>
        </Tooltip>
      )}
    </CopyButton>
  )
}

/**
 * Shows the command in the tooltip. Finding its shortest list of flags takes milliseconds, and a
 * table has hundreds of rows. So this is a component, which renders only while its tooltip is open.
 */
function CommandHint({ config, start: labCommand }: { config: RunConfig; start?: string }) {
  const repetition = buildRepeatCommand({ config })
  return repetition.note ?? formatRepeatCommand(repetition, labCommand)
}

let commandRequest: Promise<string | undefined> | undefined

/**
 * Returns the shell command that starts the lab, as the server of this page reports it. It is
 * undefined if the lab runs from a Git checkout, where the default command applies.
 */
export function useLabCommand(): string | undefined {
  const [command, setCommand] = useState<string>()
  useEffect(() => {
    commandRequest ??= fetch(LAB_SETTINGS_FILE)
      .then(readSettingsResponse)
      .then(({ settings }) => settings.command)
      // Without a server, the page belongs to a checkout.
      .catch(logIgnored('page', 'reading the server’s settings'))
    void commandRequest.then(setCommand)
  }, [])
  return command
}
