import { type RefObject, useEffect, useRef, useState } from 'react'
import { isAppleMobile } from '../../../../app/api/base.ts'
import { createInvitation, type Invitation, useLab } from '../../../../app/api/lab.ts'
import { teachTexts } from './texts.ts'

interface Camera {
  video: RefObject<HTMLVideoElement | null>
  phase: 'opening' | 'on' | 'failed'
  /** why the camera failed */
  message: string
  /** the https address of this page, if the camera would work there */
  httpsAddress: string | null
  /** the available cameras; most phones have more than one */
  cameras: readonly { id: string; name: string }[]
  chosen: string
  choose(id: string): void
}

/** The id of the camera that was chosen last, for all places that use one. */
let preferred = ''

/** Shows the camera's picture in a video element until the component is removed. */
export function useCamera(): Camera {
  const video = useRef<HTMLVideoElement>(null)
  // This is an object, so that the same id can be requested again after the camera was unplugged.
  const [requested, request] = useState({ id: preferred })
  const [state, setState] = useState<Omit<Camera, 'video' | 'choose'>>({
    phase: 'opening',
    message: '',
    httpsAddress: null,
    cameras: [],
    chosen: '',
  })
  useEffect(() => {
    let stream: MediaStream | null = null
    let isOver = false
    const close = () => stream?.getTracks().forEach((track) => track.stop())
    const open = async () => {
      try {
        stream = await openCamera(requested.id)
        if (isOver || !video.current) return close()
        const [track] = stream.getVideoTracks()
        // The camera was unplugged, but there may be another one.
        track.onended = () => request({ id: '' })
        video.current.srcObject = stream
        await video.current.play()
        preferred = track.getSettings().deviceId ?? ''
        // Browsers reveal the names of cameras only after the user has allowed one.
        const cameras = await listCameras()
        if (!isOver)
          setState({ phase: 'on', message: '', httpsAddress: null, cameras, chosen: preferred })
      } catch (error) {
        close()
        // The user may choose another camera that works.
        const cameras = await listCameras().catch(() => [])
        if (!isOver)
          setState({ phase: 'failed', ...cameraProblem(error), cameras, chosen: requested.id })
      }
    }
    void open()
    return () => {
      isOver = true
      close()
    }
  }, [requested])
  return { ...state, video, choose: (id) => request({ id }) }
}

/**
 * Opens the camera with this id, or any other if it is gone. Throws TypeError if the page did not
 * come by https, because browsers then offer no cameras.
 */
async function openCamera(id: string): Promise<MediaStream> {
  const width = { ideal: 640 }
  if (id)
    try {
      return await navigator.mediaDevices.getUserMedia({
        video: { width, deviceId: { exact: id } },
      })
    } catch (error) {
      if (!isMissing(error)) throw error
    }
  return navigator.mediaDevices.getUserMedia({ video: { width } })
}

/**
 * Lists the cameras. Before the user has allowed one, browsers give them no ids, and they are left
 * out.
 */
async function listCameras(): Promise<Camera['cameras']> {
  const devices = await navigator.mediaDevices.enumerateDevices()
  return devices
    .filter(({ kind, deviceId }) => kind === 'videoinput' && deviceId !== '')
    .map(({ deviceId, label }, i) => ({
      id: deviceId,
      name: label || teachTexts.someCamera(i + 1),
    }))
}

// In some browsers, an OverconstrainedError is not an Error.
const nameOf = (error: unknown) => (error as { name?: string }).name
const isMissing = (error: unknown) =>
  ['NotFoundError', 'OverconstrainedError'].includes(nameOf(error) ?? '')

type Problem = Pick<Camera, 'message' | 'httpsAddress'>

function cameraProblem(error: unknown): Problem {
  if (!isSecureContext)
    return withoutHttps(
      navigator,
      createInvitation(new URL(location.href), useLab.getState().signaling.address),
    )
  const { cameraRefused, noCamera, cameraBusy } = teachTexts
  return {
    message:
      nameOf(error) === 'NotAllowedError'
        ? cameraRefused
        : isMissing(error)
          ? noCamera
          : cameraBusy,
    httpsAddress: null,
  }
}

/**
 * Says how to use a camera on a page that came by plain http. With `--lan`, iPhones and iPads must
 * use http, because they reject the lab's certificate for signaling.
 */
export function withoutHttps(
  device: Pick<Navigator, 'userAgent' | 'maxTouchPoints'>,
  invitation: Invitation | null,
): Problem {
  if (isAppleMobile(device)) return { message: teachTexts.noCameraOnIphone, httpsAddress: null }
  if (invitation?.secure)
    return { message: teachTexts.cameraByHttps, httpsAddress: invitation.url.href }
  return { message: teachTexts.cameraNeedsHttps, httpsAddress: null }
}
