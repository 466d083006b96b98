/*
 * A React hook that opens a camera, lets the user switch between cameras, and explains failures.
 */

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
  selectedId: string
  selectCamera(id: string): void
}

/** The id of the camera that was chosen last, for all places that use one. */
let preferredId = ''

/** Shows the camera's stream in a video element until the component is removed. */
export function useCamera(): Camera {
  const video = useRef<HTMLVideoElement>(null)
  // This is an object, so that the same id can be requested again after the camera was unplugged.
  const [requestedCamera, requestCamera] = useState({ id: preferredId })
  const [state, setState] = useState<Omit<Camera, 'video' | 'selectCamera'>>({
    phase: 'opening',
    message: '',
    httpsAddress: null,
    cameras: [],
    selectedId: '',
  })
  useEffect(() => {
    let stream: MediaStream | null = null
    let isCleanedUp = false
    const close = () => stream?.getTracks().forEach((track) => track.stop())
    const open = async () => {
      try {
        stream = await openCamera(requestedCamera.id)
        if (isCleanedUp || !video.current) return close()
        const [track] = stream.getVideoTracks()
        // A track ends when its camera is unplugged. The empty id then asks for any other camera.
        track.onended = () => requestCamera({ id: '' })
        video.current.srcObject = stream
        await video.current.play()
        preferredId = track.getSettings().deviceId ?? ''
        // Browsers reveal the names of cameras only after the user has allowed one.
        const cameras = await listCameras()
        if (!isCleanedUp)
          setState({
            phase: 'on',
            message: '',
            httpsAddress: null,
            cameras,
            selectedId: preferredId,
          })
      } catch (error) {
        close()
        // The user may choose another camera that works.
        const cameras = await listCameras().catch(() => [])
        if (!isCleanedUp)
          setState({
            phase: 'failed',
            ...explainCameraError(error),
            cameras,
            selectedId: requestedCamera.id,
          })
      }
    }
    void open()
    return () => {
      isCleanedUp = true
      close()
    }
  }, [requestedCamera])
  return { ...state, video, selectCamera: (id) => requestCamera({ id }) }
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
      if (!isCameraMissing(error)) throw error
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
      name: label || teachTexts.unnamedCamera(i + 1),
    }))
}

// In some browsers, an OverconstrainedError is not an Error.
const getErrorName = (error: unknown) => (error as { name?: string }).name
const isCameraMissing = (error: unknown) =>
  ['NotFoundError', 'OverconstrainedError'].includes(getErrorName(error) ?? '')

type Problem = Pick<Camera, 'message' | 'httpsAddress'>

function explainCameraError(error: unknown): Problem {
  if (!isSecureContext)
    return explainInsecureContext(
      navigator,
      createInvitation(new URL(location.href), useLab.getState().signaling.address),
    )
  const { cameraRefused, noCamera, cameraBusy } = teachTexts
  if (getErrorName(error) === 'NotAllowedError')
    return { message: cameraRefused, httpsAddress: null }
  return { message: isCameraMissing(error) ? noCamera : cameraBusy, httpsAddress: null }
}

/**
 * Says how to use a camera on a page that came by plain http. With `--lan`, iPhones and iPads must
 * use http, because they reject the lab's certificate for signaling.
 */
export function explainInsecureContext(
  device: Pick<Navigator, 'userAgent' | 'maxTouchPoints'>,
  invitation: Invitation | null,
): Problem {
  if (isAppleMobile(device)) return { message: teachTexts.noCameraOnIphone, httpsAddress: null }
  if (invitation?.secure)
    return { message: teachTexts.cameraByHttps, httpsAddress: invitation.url.href }
  return { message: teachTexts.cameraNeedsHttps, httpsAddress: null }
}
