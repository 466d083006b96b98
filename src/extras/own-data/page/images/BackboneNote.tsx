import { Progress } from '@mantine/core'
import { requestDataset, useLab } from '../../../../app/api/lab.ts'
import { asSentence, backbone, logIgnored } from '../../../../engine/index.ts'
import { openPhotos, usePhotos } from './embeddings.ts'
import { teachTexts } from './texts.ts'

const { photos: words } = teachTexts

/**
 * Says how far this tab is with getting the backbone, or why it has none. Nothing once it is there.
 */
export function PhotoNote() {
  const network = usePhotos((state) => state.network)
  const onServer = useLab(({ datasets }) => datasets[backbone.folder])
  if (network.phase === 'loading' && network.bytes > 0)
    return (
      <Coming
        text={words.loading(network.got, network.bytes)}
        fraction={network.got / network.bytes}
      />
    )
  if (network.phase !== 'missing') return null
  if (onServer?.state === 'preparing')
    return <Coming text={words.onItsWay} fraction={onServer.fraction} />
  const tryAgain = async () => {
    if (onServer?.canRequest) await requestDataset(backbone.folder)
    await openPhotos()
  }
  return (
    <details className="dim">
      <summary>{words.missing}</summary>
      {asSentence(network.reason)}{' '}
      <button
        type="button"
        className="plain"
        onClick={() => void tryAgain().catch(logIgnored('data', 'loading the backbone'))}
      >
        {words.again}
      </button>
    </details>
  )
}

function Coming({ text, fraction }: { text: string; fraction: number }) {
  return (
    <div>
      <p className="dim">{text}</p>
      <Progress size="sm" mt={4} value={100 * fraction} aria-label={backbone.title} />
    </div>
  )
}
