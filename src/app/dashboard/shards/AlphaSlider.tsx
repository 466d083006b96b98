import { Slider } from '@mantine/core'
import { formatNumber } from '../../base/format.ts'
import { shardTexts as texts } from '../../record/shard-texts.ts'
import './shards.css'

/** The slider's position is -log10(α), from α = 100 to α = 0.01. */
const MIN_POSITION = -2
const MAX_POSITION = 2
const convertToAlpha = (position: number) => Number((10 ** -position).toPrecision(2))

interface Props {
  alpha: number
  /** returns the text beside the slider, given the formatted α */
  describe?(alpha: string): string
  onSlide(alpha: number): void
}

/** A slider for the Dirichlet parameter, with more label skew to the right. */
export function AlphaSlider({ alpha, describe = texts.alpha, onSlide }: Props) {
  return (
    <div className="alpha-slider">
      <span className="number">{describe(formatNumber(alpha))}</span>
      <span className="dim">{texts.even}</span>
      <Slider
        min={MIN_POSITION}
        max={MAX_POSITION}
        step={0.1}
        scale={convertToAlpha}
        value={Math.min(MAX_POSITION, Math.max(MIN_POSITION, -Math.log10(alpha)))}
        onChange={(position) => onSlide(convertToAlpha(position))}
        thumbLabel={texts.slider}
        thumbValueText={formatNumber(alpha)}
      />
      <span className="dim">{texts.skewed}</span>
    </div>
  )
}
