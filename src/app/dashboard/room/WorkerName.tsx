import { shortName } from '../../record/cluster-view.ts'
import './worker-name.css'
import { pageTexts } from '../../base/texts/page.ts'
import { Marker } from '../../base/widgets/Marker.tsx'
import { Tags } from './TabLines.tsx'

interface Props {
  /** null for a tab that has no worker, and so no mark */
  rank: number | null
  name: string
  /** it belongs to this tab */
  self: boolean
  /** where there is no room for names, they are shortened */
  short?: boolean
}

/**
 * The name of a worker or a tab in lists, tables and legends. That of this tab has the tag “you”.
 */
export const WorkerName = ({ rank, name, self, short = false }: Props) => (
  <span className="worker-name" title={self ? `${name} (${pageTexts.tags.you})` : name}>
    {rank !== null && <Marker rank={rank} />}
    {short ? <span className="number">{shortName(name)}</span> : <bdi className="cut">{name}</bdi>}
    <Tags of={{ self }} />
  </span>
)
