import { Button } from '@mantine/core'
import { FilmIcon } from 'lucide-react'
import { lazy, Suspense, useState } from 'react'
import { pageTexts } from '../../base/texts/page.ts'
import { Dialog } from '../../base/widgets/Dialog.tsx'
import { Part } from '../../base/widgets/Part.tsx'

const Recording = lazy(() => import('./Recording.tsx'))
const TITLE = 'A recording: ResNet20 on skewed shards of CIFAR-10'

/** Opens the recording of the main job. @param onRun absent while no run can begin */
export function RecordingButton({ label, onRun }: { label: string; onRun?(): void }) {
  const [isOpen, setIsOpen] = useState(false)
  const run = () => {
    setIsOpen(false)
    onRun?.()
  }
  return (
    <>
      <Button
        size="compact-xs"
        variant="subtle"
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
        <Part name={TITLE}>
          <Suspense fallback={<p className="empty">{pageTexts.views.loading}</p>}>
            <Recording onRun={onRun && run} />
          </Suspense>
        </Part>
      </Dialog>
    </>
  )
}
