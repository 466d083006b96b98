import trackingRound from '../../../docs/figures/tracking-round.svg?no-inline'
import { lessonTexts } from '../lab/lessons/texts.ts'

export const TrackingDiagram = () => (
  <img src={trackingRound} alt={lessonTexts.lessons.trackingRound} />
)
