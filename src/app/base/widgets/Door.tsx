import type { ReactNode } from 'react'

/** A way on from the first screen. */
export function Door({ icon, text, go }: { icon: ReactNode; text: string; go(): void }) {
  return (
    <button type="button" onClick={go}>
      {icon}
      {text}
    </button>
  )
}
