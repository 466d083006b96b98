/*
 * The card of one class on the screen "Teach it together", where users collect training images with
 * the camera, by drawing, or from files. The classes are shared by the room, but the images stay in
 * this tab.
 */

import { ActionIcon, Button, Group, Loader, Modal, SimpleGrid, TextInput } from '@mantine/core'
import { CameraIcon, ImageIcon, PencilIcon, XIcon } from 'lucide-react'
import { memo, type ReactNode, useEffect, useRef, useState } from 'react'
import { useDropzone } from 'react-dropzone'
import { useShallow } from 'zustand/react/shallow'
import { isLockedByOtherTab } from '../../../../app/api/base.ts'
import { useLab } from '../../../../app/api/lab.ts'
import { getTypedKey, Picture } from '../../../../app/api/widgets.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { getStoredImageShape } from '../../images/own-images.ts'
import { hidesClasses, type TaughtClass } from '../../room/taught-classes.ts'
import { useDataActions } from '../actions.ts'
import { Camera } from './Camera.tsx'
import { DrawingPad } from './DrawingPad.tsx'
import { useRoomWithDeviceCounts } from './device-counts.ts'
import {
  addOwnImages,
  captureImage,
  type OwnImage,
  removeOwnImage,
  useOwnImages,
} from './own-images.ts'
import { teachTexts } from './texts.ts'
import { useCamera } from './use-camera.ts'

/**
 * The time between two captures while the button is held. With less, the images of a slowly moving
 * hand would all be the same.
 */
const CAPTURE_INTERVAL_MS = 150

/** A folder may have thousands of images, whose thumbnails would take seconds to draw. */
const MAX_THUMBNAILS = 200

interface Props {
  taughtClass: TaughtClass
  /** whether the camera is on for this class */
  isCameraOn: boolean
  onCamera(isOn: boolean): void
  onFiles(files: File[]): Promise<void>
  /** whether the class cannot be changed, because a model is being trained */
  isLocked: boolean
}

/** A class with its name and this tab's images of it. Files may be dropped anywhere on the card. */
export function ClassCard({ taughtClass, isCameraOn, onCamera, onFiles, isLocked }: Props) {
  const { key: classKey, name } = taughtClass
  // The shallow comparison keeps images of other classes from rendering this card again.
  const images = useOwnImages(
    useShallow(({ pictures: images }) => images.filter((image) => image.key === classKey)),
  )
  // The room's host can lock the room, so that other tabs cannot change its classes.
  const isLockedByOther = useLab(({ room }) => isLockedByOtherTab(room))
  const [pendingReadCount, setPendingReadCount] = useState(0)
  const [isDrawing, setIsDrawing] = useState(false)
  const readFiles = async (files: File[]) => {
    setPendingReadCount((count) => count + 1)
    await onFiles(files).finally(() => setPendingReadCount((count) => count - 1))
  }
  const dropzone = useDropzone({
    onDropAccepted: (files) => void readFiles(files),
    noClick: true,
    noDragEventsBubbling: true,
    noKeyboard: true,
  })
  return (
    <div
      {...dropzone.getRootProps()}
      className="taught-class card"
      data-accept={dropzone.isDragAccept || undefined}
      aria-busy={pendingReadCount > 0}
    >
      <input
        {...dropzone.getInputProps({
          'aria-label': teachTexts.filesLabel(name),
          accept: 'image/*',
        })}
      />
      <Group component="header" gap={8} wrap="nowrap">
        <ClassNameField taughtClass={taughtClass} isLocked={isLocked || isLockedByOther} />
        {pendingReadCount > 0 && <Loader size="xs" />}
        <span className="number dim" aria-live="polite">
          {teachTexts.count(images.length)}
        </span>
        {!isLockedByOther && <RemoveClassButton taughtClass={taughtClass} isLocked={isLocked} />}
      </Group>
      <SimpleGrid cols={3} spacing={8} m="4px 0 10px">
        <Button
          size="sm"
          variant={isCameraOn ? 'default' : 'light'}
          leftSection={<CameraIcon />}
          aria-expanded={isCameraOn}
          aria-label={`${isCameraOn ? teachTexts.closeCamera : teachTexts.camera}: ${name}`}
          onClick={() => onCamera(!isCameraOn)}
        >
          {isCameraOn ? teachTexts.closeCamera : teachTexts.camera}
        </Button>
        <Button
          size="sm"
          variant={isDrawing ? 'default' : 'light'}
          leftSection={<PencilIcon />}
          aria-expanded={isDrawing}
          aria-label={`${isDrawing ? teachTexts.closeCamera : teachTexts.draw}: ${name}`}
          onClick={() => {
            onCamera(false)
            setIsDrawing(!isDrawing)
          }}
        >
          {isDrawing ? teachTexts.closeCamera : teachTexts.draw}
        </Button>
        <Button
          size="sm"
          variant="light"
          leftSection={<ImageIcon />}
          aria-label={`${teachTexts.files}: ${name}`}
          onClick={dropzone.open}
        >
          {teachTexts.files}
        </Button>
      </SimpleGrid>
      <div className="own-of-class">
        {isCameraOn && <ClassCamera taughtClass={taughtClass} />}
        {isDrawing && !isCameraOn && (
          <DrawingPad
            label={teachTexts.padLabelFor(name)}
            classNames={[name]}
            onDone={(image) => addOwnImages(classKey, [image])}
          />
        )}
        {images.length > 0 ? (
          <Thumbnails images={images} name={name} />
        ) : (
          <p className="dim drop-hint">{teachTexts.dropHint}</p>
        )}
      </div>
    </div>
  )
}

function ClassNameField({
  taughtClass: { key, name },
  isLocked,
}: {
  taughtClass: TaughtClass
  isLocked: boolean
}) {
  const { nameClass } = useDataActions()
  const [typedName, setTypedName] = useState<string | null>(null)
  const rename = () => {
    if (typedName !== null && typedName.trim() !== name && typedName.trim() !== '')
      nameClass(key, typedName).catch(logIgnored('data', 'renaming a class'))
    setTypedName(null)
  }
  return (
    <div className="class-title">
      {/* An input has only one line, so this element shows the whole name until somebody changes it. */}
      <span aria-hidden="true" dir="auto">
        {typedName ?? name}
      </span>
      <TextInput
        size="sm"
        variant="unstyled"
        aria-label={teachTexts.classNameLabel(name)}
        value={typedName ?? name}
        readOnly={isLocked}
        onChange={(event) => setTypedName(event.currentTarget.value)}
        onBlur={rename}
        onKeyDown={(event) => {
          const key = getTypedKey(event)
          if (key === 'Enter') event.currentTarget.blur()
          if (key === 'Escape') setTypedName(null)
        }}
      />
    </div>
  )
}

/** A button that removes the class. It asks for confirmation if any tab has images of the class. */
function RemoveClassButton({
  taughtClass: { key: classKey, name },
  isLocked,
}: {
  taughtClass: TaughtClass
  isLocked: boolean
}) {
  const { removeClass } = useDataActions()
  const [isConfirming, setIsConfirming] = useState(false)
  const { tabs } = useRoomWithDeviceCounts()
  const roomImageCount = tabs.reduce(
    (sum, { pictures: images }) =>
      sum + (images.find((classCount) => classCount.key === classKey)?.count ?? 0),
    0,
  )
  const isCountHidden = tabs.some(({ pictures }) => hidesClasses(pictures))
  return (
    <>
      <ActionIcon
        variant="subtle"
        color="gray"
        disabled={isLocked}
        aria-label={teachTexts.remove(name)}
        onClick={() =>
          roomImageCount > 0 || isCountHidden ? setIsConfirming(true) : removeClass(classKey)
        }
      >
        <XIcon size={14} />
      </ActionIcon>
      <Modal
        opened={isConfirming}
        onClose={() => setIsConfirming(false)}
        title={teachTexts.removeTitle(name)}
      >
        <p>{teachTexts.removeText(isCountHidden ? null : roomImageCount)}</p>
        <Group gap={8} mt={16} justify="flex-end">
          <Button size="sm" variant="default" onClick={() => setIsConfirming(false)}>
            {teachTexts.keep}
          </Button>
          <Button size="sm" color="red" onClick={() => removeClass(classKey)}>
            {teachTexts.removeNow}
          </Button>
        </Group>
      </Modal>
    </>
  )
}

function ClassCamera({ taughtClass: { key: classKey, name } }: { taughtClass: TaughtClass }) {
  const camera = useCamera()
  const captureFrame = () => {
    const { current: video } = camera.video
    if (video?.videoWidth)
      addOwnImages(classKey, [captureImage(video, video.videoWidth, video.videoHeight)])
  }
  return (
    <Camera camera={camera} label={teachTexts.cameraLabel(name)}>
      <HoldButton onHeld={captureFrame} intervalMs={CAPTURE_INTERVAL_MS}>
        {teachTexts.holdToCapture}
      </HoldButton>
    </Camera>
  )
}

/** The images of a class, newest first. */
function Thumbnails({ images, name }: { images: readonly OwnImage[]; name: string }) {
  const hiddenCount = Math.max(0, images.length - MAX_THUMBNAILS)
  return (
    <>
      <ul className="thumbnails" aria-label={teachTexts.thumbnailsLabel(name)}>
        {images
          .slice(hiddenCount)
          .map((image, i) => (
            <Thumbnail key={image.id} image={image} name={name} number={hiddenCount + i + 1} />
          ))
          .reverse()}
      </ul>
      {hiddenCount > 0 && <p className="dim">{teachTexts.moreThumbnails(hiddenCount)}</p>}
    </>
  )
}

/** Memoized, so that adding an image does not render hundreds of thumbnails again. */
const Thumbnail = memo(function Thumbnail({
  image,
  name,
  number,
}: {
  image: OwnImage
  name: string
  number: number
}) {
  return (
    <li>
      <button
        type="button"
        title={teachTexts.removeHint}
        onClick={() => removeOwnImage(image, teachTexts.removedPicture(name))}
      >
        <Picture
          bytes={image.bytes}
          shape={getStoredImageShape(image.bytes)}
          label={teachTexts.removePicture(name, number)}
        />
        <XIcon size={14} />
      </button>
    </li>
  )
})

interface HoldButtonProps {
  /** Called when the button is pressed, and then again every `intervalMs` while it is held. */
  onHeld(): void
  intervalMs: number
  children: ReactNode
}

/** A button that repeats its action while it is held, with a pointer or a key. */
function HoldButton({ onHeld, intervalMs, children }: HoldButtonProps) {
  const timer = useRef<ReturnType<typeof setInterval>>(undefined)
  const onHeldRef = useRef(onHeld)
  onHeldRef.current = onHeld
  const stopRepeating = () => {
    clearInterval(timer.current)
    timer.current = undefined
  }
  const startRepeating = () => {
    if (timer.current !== undefined) return
    onHeldRef.current()
    timer.current = setInterval(() => onHeldRef.current(), intervalMs)
  }
  useEffect(() => () => clearInterval(timer.current), [])
  const isActivationKey = (key: string) => key === ' ' || key === 'Enter'
  return (
    <Button
      size="sm"
      className="hold-button"
      fullWidth
      onPointerDown={startRepeating}
      onPointerUp={stopRepeating}
      onPointerLeave={stopRepeating}
      onPointerCancel={stopRepeating}
      onBlur={stopRepeating}
      onKeyDown={({ key }) => isActivationKey(key) && startRepeating()}
      onKeyUp={({ key }) => isActivationKey(key) && stopRepeating()}
      // On phones, a long press would otherwise open a menu.
      onContextMenu={(event) => event.preventDefault()}
    >
      {children}
    </Button>
  )
}
