import { NativeSelect, Stack } from '@mantine/core'
import type { ReactNode } from 'react'
import { teachTexts as words } from './texts.ts'
import type { useCamera } from './use-camera.ts'

interface Props {
  camera: ReturnType<typeof useCamera>
  label: string
  /** shown below the preview while the camera works */
  children?: ReactNode
}

/** The mirrored preview of a camera, and a selector if there are several cameras. */
export function Camera({
  camera: { video, phase, message, httpsAddress, cameras, selectedId, selectCamera },
  label,
  children,
}: Props) {
  return (
    <Stack className="camera" gap={6}>
      <div className="camera-picture">
        <video ref={video} muted playsInline aria-label={label} hidden={phase === 'failed'} />
        {phase === 'opening' && <p className="dim">{words.opening}</p>}
        {phase === 'failed' && (
          <p className="problem" role="alert">
            {message} {httpsAddress && <a href={httpsAddress}>{new URL(httpsAddress).origin}</a>}
          </p>
        )}
      </div>
      {phase === 'on' && children}
      {cameras.length > 1 && (
        <NativeSelect
          aria-label={words.whichCamera}
          value={selectedId}
          onChange={(event) => selectCamera(event.currentTarget.value)}
          data={cameras.map(({ id, name }) => ({ value: id, label: name }))}
        />
      )}
    </Stack>
  )
}
