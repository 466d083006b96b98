import { Progress } from '@mantine/core'
import { requestDataset, useLab } from '../../../../app/api/lab.ts'
import { asSentence, backbone, logIgnored } from '../../../../engine/index.ts'
import { openBackboneThread, useBackbone } from './embeddings.ts'
import { teachTexts } from './texts.ts'

const { backbone: words } = teachTexts

/**
 * Shows the download progress of the pretrained backbone, or why it is missing. Renders nothing
 * once it is ready.
 */
export function BackboneNote() {
  const backboneState = useBackbone((state) => state.backboneState)
  const serverStatus = useLab(({ datasets }) => datasets[backbone.folder])
  if (backboneState.phase === 'loading' && backboneState.totalBytes > 0)
    return (
      <DownloadProgress
        text={words.loading(backboneState.loadedBytes, backboneState.totalBytes)}
        fraction={backboneState.loadedBytes / backboneState.totalBytes}
      />
    )
  if (backboneState.phase !== 'missing') return null
  if (serverStatus?.state === 'preparing')
    return <DownloadProgress text={words.serverDownloading} fraction={serverStatus.fraction} />
  const tryAgain = async () => {
    if (serverStatus?.canRequest) await requestDataset(backbone.folder)
    await openBackboneThread()
  }
  return (
    <details className="dim">
      <summary>{words.missing}</summary>
      {asSentence(backboneState.reason)}{' '}
      <button
        type="button"
        className="plain"
        onClick={() => void tryAgain().catch(logIgnored('data', 'loading the backbone'))}
      >
        {words.tryAgain}
      </button>
    </details>
  )
}

function DownloadProgress({ text, fraction }: { text: string; fraction: number }) {
  return (
    <div>
      <p className="dim">{text}</p>
      <Progress size="sm" mt={4} value={100 * fraction} aria-label={backbone.title} />
    </div>
  )
}
