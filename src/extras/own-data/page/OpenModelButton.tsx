import { Button, FileButton } from '@mantine/core'
import { FileUpIcon } from 'lucide-react'
import { useRef } from 'react'
import { addToLog } from '../../../app/api/lab.ts'
import { readSafetensors } from '../../../cluster/index.ts'
import { LabError, type TrainedModel } from '../../../engine/index.ts'
import { teachTexts as words } from './images/texts.ts'

/**
 * A button that opens a model from a safetensors file.
 * @param onOpen may throw a LabError whose message continues a sentence that begins with the file's
 * name
 */
export function OpenModelButton({
  onOpen,
}: {
  onOpen(trained: TrainedModel, name: string): Promise<void> | void
}) {
  const resetInput = useRef<() => void>(null)
  const openFile = async (file: File | null) => {
    // Browsers do not report a file that is chosen twice in a row, unless the input has been reset.
    resetInput.current?.()
    if (!file) return
    try {
      await onOpen(readSafetensors(new Uint8Array(await file.arrayBuffer())), file.name)
    } catch (error) {
      addToLog(
        'error',
        error instanceof LabError
          ? `${file.name} ${error.message}.`
          : words.notOpened(file.name, String(error)),
      )
    }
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
