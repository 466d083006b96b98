import { useMemo } from 'react'
import { encode } from 'uqr'
import { swarmTexts } from '../../lab/room/texts.ts'

/** Width of the empty border that ISO/IEC 18004 requires, in modules. */
const QUIET_ZONE_MODULES = 4

/** Draws a text as a QR code. */
export default function QrCode({ text }: { text: string }) {
  const { size, path } = useMemo(() => buildQrPath(text), [text])
  return (
    <svg
      className="qr-code"
      viewBox={`0 0 ${size} ${size}`}
      shapeRendering="crispEdges"
      role="img"
      aria-label={swarmTexts.add.code(text)}
    >
      <path d={path} fill="currentColor" />
    </svg>
  )
}

function buildQrPath(text: string): { size: number; path: string } {
  const { size, data } = encode(text, { border: QUIET_ZONE_MODULES })
  const squares = data.flatMap((row, y) =>
    row.flatMap((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : [])),
  )
  return { size, path: squares.join('') }
}
