import { Button, type ButtonProps } from '@mantine/core'
import { FilmIcon } from 'lucide-react'
import { lazy, Suspense, useState } from 'react'
import { pageTexts } from '../../base/texts/page.ts'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { SectionBoundary } from '../../base/widgets/SectionBoundary.tsx'
import type { RecordedAlgorithm } from './recorded-runs.ts'

const Recording = lazy(() => import('./Recording.tsx'))
const TITLE = 'A recording: ResNet20 on skewed shards of CIFAR-10'

interface Props extends Pick<ButtonProps, 'size' | 'variant'> {
  label: string
  algorithm?: RecordedAlgorithm
  /** starts the algorithm's full run; absent while no run can begin */
  onRun?(): void
}

/** Opens a dialog that plays the recorded run of an algorithm beside a run to compare it with. */
export function RecordingButton({ label, algorithm = 'gt-muon', onRun, ...buttonProps }: Props) {
  const [isOpen, setIsOpen] = useState(false)
  const closeAndRun = () => {
    setIsOpen(false)
    onRun?.()
  }
  return (
    <>
      <Button
        className="recording-button"
        size="compact-xs"
        variant="subtle"
        {...buttonProps}
        leftSection={<FilmIcon size={14} />}
        aria-haspopup="dialog"
        onClick={() => setIsOpen(true)}
      >
        {label}
      </Button>
      <Dialog
        opened={isOpen}
        onClose={() => setIsOpen(false)}
        title={TITLE}
        fullScreen
        className="recording"
      >
        <SectionBoundary name={TITLE}>
          <Suspense fallback={<p className="empty">{pageTexts.views.loading}</p>}>
            <Recording algorithm={algorithm} onRun={onRun && closeAndRun} />
          </Suspense>
        </SectionBoundary>
      </Dialog>
    </>
  )
}
