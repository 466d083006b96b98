import { Button, FileButton } from '@mantine/core'
import { FileUpIcon } from 'lucide-react'
import { useRef } from 'react'
import { useActions } from '../../../app/api/lab.ts'
import { teachTexts as words } from './images/texts.ts'
import { openModelFile } from './open-model.ts'

/** A button that opens a model from a safetensors file. */
export function OpenModelButton() {
  const { tab } = useActions()
  const resetInput = useRef<() => void>(null)
  const openFile = (file: File | null) => {
    // Browsers do not report a file that is chosen twice in a row, unless the input has been reset.
    resetInput.current?.()
    if (file) void openModelFile(file, tab)
  }
  return (
    <FileButton
      accept=".safetensors"
      onChange={openFile}
      resetRef={resetInput}
      inputProps={{ 'aria-label': words.openFile }}
    >
      {(props) => (
        <Button {...props} variant="subtle" leftSection={<FileUpIcon />}>
          {words.openModel}
        </Button>
      )}
    </FileButton>
  )
}
