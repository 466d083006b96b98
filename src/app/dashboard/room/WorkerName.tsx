import { abbreviateWorkerName } from '../../record/cluster-view.ts'
import './worker-name.css'
import { pageTexts } from '../../base/texts/page.ts'
import { Marker } from '../../base/widgets/Marker.tsx'
import { Tags } from './TabLines.tsx'

interface Props {
  /** null for a tab that has no worker, and therefore no marker */
  rank: number | null
  name: string
  /** whether this is the user's own tab, which gets the tag “you” */
  isSelf: boolean
  /** abbreviate the name */
  isAbbreviated?: boolean
}

/** The name of a worker or a tab in lists, tables and legends. */
export const WorkerName = ({ rank, name, isSelf, isAbbreviated = false }: Props) => (
  <span className="worker-name" title={isSelf ? `${name} (${pageTexts.tags.you})` : name}>
    {rank !== null && <Marker rank={rank} />}
    {isAbbreviated ? (
      <span className="number">{abbreviateWorkerName(name)}</span>
    ) : (
      <bdi className="cut">{name}</bdi>
    )}
    <Tags flags={{ self: isSelf }} />
  </span>
)
