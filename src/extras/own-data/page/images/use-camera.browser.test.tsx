// @module-tag long

import { createRoot, type Root } from 'react-dom/client'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { teachTexts } from './texts.ts'
import { explainInsecureContext, useCamera } from './use-camera.ts'

/** Ids of the cameras that are plugged in. */
let plugged: string[]
let tracks: Record<string, MediaStreamTrack>
let root: Root
let camera: ReturnType<typeof useCamera>

/** Imitates browsers, which reject an exact id that does not exist. */
async function getUserMedia({ video }: MediaStreamConstraints = {}): Promise<MediaStream> {
  const { exact } = ((video as MediaTrackConstraints).deviceId ?? {}) as { exact?: string }
  if (plugged.length === 0) throw new DOMException('', 'NotFoundError')
  // In Chromium, an OverconstrainedError is not an Error.
  if (exact && !plugged.includes(exact))
    throw { name: 'OverconstrainedError', constraint: 'deviceId' }
  const id = exact ?? plugged[0]
  if (id === 'busy') throw new DOMException('', 'NotReadableError')
  const canvas = document.createElement('canvas')
  canvas.getContext('2d')?.fillRect(0, 0, 1, 1)
  const stream = canvas.captureStream(10)
  const [track] = stream.getVideoTracks()
  vi.spyOn(track, 'getSettings').mockReturnValue({ deviceId: id })
  tracks[id] = track
  return stream
}

function Shown() {
  camera = useCamera()
  return <video ref={camera.video} muted />
}

beforeEach(() => {
  plugged = ['built-in', 'usb']
  tracks = {}
  vi.spyOn(navigator.mediaDevices, 'getUserMedia').mockImplementation(getUserMedia)
  vi.spyOn(navigator.mediaDevices, 'enumerateDevices').mockImplementation(async () =>
    plugged.map((id) => ({
      deviceId: id,
      kind: 'videoinput',
      label: id,
      groupId: '',
      toJSON: () => ({}),
    })),
  )
  root = createRoot(document.body.appendChild(document.createElement('div')))
  root.render(<Shown />)
})
afterEach(() => {
  root.unmount()
  vi.restoreAllMocks()
})

const state = () => ({
  phase: camera.phase,
  chosen: camera.selectedId,
  cameras: camera.cameras.map(({ id }) => id),
})

it('takes another camera when the chosen one is unplugged, now or between two uses, and offers the choice again', async () => {
  await expect
    .poll(state)
    .toEqual({ phase: 'on', chosen: 'built-in', cameras: ['built-in', 'usb'] })
  camera.selectCamera('usb')
  await expect.poll(state).toMatchObject({ phase: 'on', chosen: 'usb' })
  plugged = ['built-in']
  tracks.usb.dispatchEvent(new Event('ended'))
  await expect.poll(state).toEqual({ phase: 'on', chosen: 'built-in', cameras: ['built-in'] })

  plugged = ['other', 'third']
  root.render(null)
  await expect.poll(() => document.querySelector('video')).toBeNull()
  root.render(<Shown />)
  await expect.poll(state).toEqual({ phase: 'on', chosen: 'other', cameras: ['other', 'third'] })
})

it('lets people choose another camera where one does not answer', async () => {
  await expect.poll(state).toMatchObject({ phase: 'on', chosen: 'built-in' })
  plugged = ['busy', 'usb']
  camera.selectCamera('busy')
  await expect.poll(state).toEqual({ phase: 'failed', chosen: 'busy', cameras: ['busy', 'usb'] })
  expect(camera.message).toBe(teachTexts.cameraBusy)
  camera.selectCamera('usb')
  await expect.poll(state).toMatchObject({ phase: 'on', chosen: 'usb' })
})

it('gives advice that suits the device on a page without https', () => {
  const url = new URL('https://192.168.1.7:5173/#room=class')
  const lan = { url, secure: true }
  const iphone = {
    userAgent: 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Safari/604.1',
    maxTouchPoints: 5,
  }
  const mac =
    'Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/18.0 Safari/605.1.15'
  expect(explainInsecureContext(iphone, lan).message).toContain('take a photo')
  expect(explainInsecureContext({ userAgent: mac, maxTouchPoints: 5 }, lan)).toEqual(
    explainInsecureContext(iphone, lan),
  )
  expect(explainInsecureContext({ userAgent: mac, maxTouchPoints: 0 }, lan).httpsAddress).toBe(
    url.href,
  )
  expect(explainInsecureContext({ userAgent: mac, maxTouchPoints: 0 }, null).message).toContain(
    '--lan',
  )
})
