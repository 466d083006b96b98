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
import type { TaughtClass } from '../../room/taught-classes.ts'
import { useDataActions } from '../actions.ts'
import { Camera } from './Camera.tsx'
import { DrawingPad } from './DrawingPad.tsx'
import {
  addPictures,
  keptForm,
  type OwnPicture,
  removePicture,
  useOwnPictures,
} from './own-images.ts'
import { teachTexts as words } from './texts.ts'
import { useCamera } from './use-camera.ts'

/**
 * Time between two pictures while the button is held. With less, pictures of a slowly moving hand
 * would all be the same.
 */
const TAKE_EVERY_MS = 150

/**
 * Most thumbnails of a class. A folder may have thousands of pictures, which would take seconds to
 * draw.
 */
const MAX_THUMBNAILS = 200

interface Props {
  taught: TaughtClass
  /** the camera is on for this class */
  camera: boolean
  onCamera(on: boolean): void
  onFiles(files: File[]): Promise<void>
  /** no changes are possible while a model is trained */
  locked: boolean
}

/**
 * A class with its name and this tab's pictures of it. Files may be dropped anywhere on the card.
 */
export function ClassCard({ taught, camera, onCamera, onFiles, locked }: Props) {
  const { key, name } = taught
  // A picture of another class draws nothing here.
  const pictures = useOwnPictures(
    useShallow(({ pictures }) => pictures.filter((picture) => picture.key === key)),
  )
  const steered = useLab(({ room }) => isLockedByOtherTab(room))
  const [reading, setReading] = useState(0)
  const [drawing, setDrawing] = useState(false)
  const read = async (files: File[]) => {
    setReading((count) => count + 1)
    await onFiles(files).finally(() => setReading((count) => count - 1))
  }
  const dropzone = useDropzone({
    onDropAccepted: (files) => void read(files),
    noClick: true,
    noKeyboard: true,
  })
  return (
    <div
      {...dropzone.getRootProps()}
      className="taught-class card"
      data-accept={dropzone.isDragAccept || undefined}
      aria-busy={reading > 0}
    >
      <input
        {...dropzone.getInputProps({ 'aria-label': words.filesOf(name), accept: 'image/*' })}
      />
      <Group component="header" gap={8} wrap="nowrap">
        <ClassName taught={taught} locked={locked || steered} />
        {reading > 0 && <Loader size="xs" />}
        <span className="number dim" aria-live="polite">
          {words.count(pictures.length)}
        </span>
        {!steered && <RemoveClass taught={taught} locked={locked} />}
      </Group>
      <SimpleGrid cols={3} spacing={8} m="4px 0 10px">
        <Button
          size="sm"
          variant={camera ? 'default' : 'light'}
          leftSection={<CameraIcon />}
          aria-expanded={camera}
          aria-label={`${camera ? words.closeCamera : words.camera}: ${name}`}
          onClick={() => onCamera(!camera)}
        >
          {camera ? words.closeCamera : words.camera}
        </Button>
        <Button
          size="sm"
          variant={drawing ? 'default' : 'light'}
          leftSection={<PencilIcon />}
          aria-expanded={drawing}
          aria-label={`${drawing ? words.closeCamera : words.draw}: ${name}`}
          onClick={() => {
            onCamera(false)
            setDrawing(!drawing)
          }}
        >
          {drawing ? words.closeCamera : words.draw}
        </Button>
        <Button
          size="sm"
          variant="light"
          leftSection={<ImageIcon />}
          aria-label={`${words.files}: ${name}`}
          onClick={dropzone.open}
        >
          {words.files}
        </Button>
      </SimpleGrid>
      <div className="own-of-class">
        {camera && <ClassCamera taught={taught} />}
        {drawing && !camera && (
          <DrawingPad
            label={words.paperFor(name)}
            things={[name]}
            onDone={(picture) => addPictures(key, [picture])}
          />
        )}
        {pictures.length > 0 ? (
          <Thumbnails pictures={pictures} name={name} />
        ) : (
          <p className="dim drop-hint">{words.dropHint}</p>
        )}
      </div>
    </div>
  )
}

function ClassName({ taught: { key, name }, locked }: { taught: TaughtClass; locked: boolean }) {
  const { nameClass } = useDataActions()
  const [typed, setTyped] = useState<string | null>(null)
  const rename = () => {
    if (typed !== null && typed.trim() !== name && typed.trim() !== '')
      nameClass(key, typed).catch(logIgnored('data', 'renaming a class'))
    setTyped(null)
  }
  return (
    <div className="class-title">
      {/* An input has only one line, so this element shows the whole name until somebody changes it. */}
      <span aria-hidden="true" dir="auto">
        {typed ?? name}
      </span>
      <TextInput
        size="sm"
        variant="unstyled"
        aria-label={words.nameOf(name)}
        value={typed ?? name}
        readOnly={locked}
        onChange={(event) => setTyped(event.currentTarget.value)}
        onBlur={rename}
        onKeyDown={(event) => {
          const key = getTypedKey(event)
          if (key === 'Enter') event.currentTarget.blur()
          if (key === 'Escape') setTyped(null)
        }}
      />
    </div>
  )
}

/**
 * A button that removes the class. It asks for confirmation if any tab has pictures of the class.
 */
function RemoveClass({ taught: { key, name }, locked }: { taught: TaughtClass; locked: boolean }) {
  const { removeClass } = useDataActions()
  const [asking, setAsking] = useState(false)
  const tabs = useLab((state) => state.room.tabs)
  const count = tabs.reduce(
    (sum, { pictures }) => sum + (pictures.find((other) => other.key === key)?.count ?? 0),
    0,
  )
  return (
    <>
      <ActionIcon
        variant="subtle"
        color="gray"
        disabled={locked}
        aria-label={words.remove(name)}
        onClick={() => (count > 0 ? setAsking(true) : removeClass(key))}
      >
        <XIcon size={14} />
      </ActionIcon>
      <Modal opened={asking} onClose={() => setAsking(false)} title={words.removeTitle(name)}>
        <p>{words.removeText(count)}</p>
        <Group gap={8} mt={16} justify="flex-end">
          <Button size="sm" variant="default" onClick={() => setAsking(false)}>
            {words.keep}
          </Button>
          <Button size="sm" color="red" onClick={() => removeClass(key)}>
            {words.removeNow}
          </Button>
        </Group>
      </Modal>
    </>
  )
}

function ClassCamera({ taught: { key, name } }: { taught: TaughtClass }) {
  const camera = useCamera()
  const take = () => {
    const { current: video } = camera.video
    if (video?.videoWidth) addPictures(key, [keptForm(video, video.videoWidth, video.videoHeight)])
  }
  return (
    <Camera camera={camera} label={words.cameraOf(name)}>
      <HoldButton onHeld={take} everyMs={TAKE_EVERY_MS}>
        {words.hold}
      </HoldButton>
    </Camera>
  )
}

/** The pictures of a class, newest first. */
function Thumbnails({ pictures, name }: { pictures: readonly OwnPicture[]; name: string }) {
  const hidden = Math.max(0, pictures.length - MAX_THUMBNAILS)
  return (
    <>
      <ul className="thumbnails" aria-label={words.picturesOf(name)}>
        {pictures
          .slice(hidden)
          .map((picture, i) => (
            <Thumbnail key={picture.id} picture={picture} name={name} number={hidden + i + 1} />
          ))
          .reverse()}
      </ul>
      {hidden > 0 && <p className="dim">{words.more(hidden)}</p>}
    </>
  )
}

/** Hundreds of them stay as they are when one is added. */
const Thumbnail = memo(function Thumbnail({
  picture,
  name,
  number,
}: {
  picture: OwnPicture
  name: string
  number: number
}) {
  return (
    <li>
      <button
        type="button"
        title={words.removeHint}
        onClick={() => removePicture(picture, words.removedPicture(name))}
      >
        <Picture
          bytes={picture.bytes}
          shape={getStoredImageShape(picture.bytes)}
          label={words.removePicture(name, number)}
        />
        <XIcon size={14} />
      </button>
    </li>
  )
})

interface HoldButtonProps {
  /** Called when the button is pressed, and then again every `everyMs` while it is held. */
  onHeld(): void
  everyMs: number
  children: ReactNode
}

/** A button that repeats its action while it is held, with a pointer or a key. */
function HoldButton({ onHeld, everyMs, children }: HoldButtonProps) {
  const timer = useRef<ReturnType<typeof setInterval>>(undefined)
  const held = useRef(onHeld)
  held.current = onHeld
  const end = () => {
    clearInterval(timer.current)
    timer.current = undefined
  }
  const begin = () => {
    if (timer.current !== undefined) return
    held.current()
    timer.current = setInterval(() => held.current(), everyMs)
  }
  useEffect(() => () => clearInterval(timer.current), [])
  const isPress = (key: string) => key === ' ' || key === 'Enter'
  return (
    <Button
      size="sm"
      className="hold-button"
      fullWidth
      onPointerDown={begin}
      onPointerUp={end}
      onPointerLeave={end}
      onPointerCancel={end}
      onBlur={end}
      onKeyDown={({ key }) => isPress(key) && begin()}
      onKeyUp={({ key }) => isPress(key) && end()}
      // On phones, a long press would otherwise open a menu.
      onContextMenu={(event) => event.preventDefault()}
    >
      {children}
    </Button>
  )
}
