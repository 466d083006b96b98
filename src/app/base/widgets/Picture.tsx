import { useEffect, useRef } from 'react'
import type { ImageShape } from '../../../engine/index.ts'

interface Props {
  bytes: Uint8Array
  shape: ImageShape
  /** the text for screen readers; absent if the text beside the image says the same */
  label?: string
}

/** Draws an image of a data set. Its size depends on the style sheet. */
export function Picture({ bytes, shape: [height, width, channels], label }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null)
  useEffect(() => {
    const context = canvas.current?.getContext('2d')
    if (!context) return
    const image = context.createImageData(width, height)
    const { data } = image
    for (let pixel = 0; pixel < width * height; pixel++) {
      // An image with a single channel uses it for red, green and blue.
      for (let color = 0; color < 3; color++)
        data[4 * pixel + color] = bytes[pixel * channels + (color % channels)]
      data[4 * pixel + 3] = 255
    }
    context.putImageData(image, 0, 0)
  }, [bytes, height, width, channels])
  const ariaProps =
    label === undefined ? { 'aria-hidden': true } : { role: 'img', 'aria-label': label }
  return <canvas ref={canvas} className="picture" width={width} height={height} {...ariaProps} />
}
