import { Button, Group, Stack, TextInput } from '@mantine/core'
import { FolderIcon, Table2Icon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { useDropzone } from 'react-dropzone'
import { isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { addToLog, showScreen, useLab } from '../../../../app/api/lab.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { createClassKey } from '../../room/taught-classes.ts'
import { useDataActions } from '../actions.ts'
import { tableTexts } from '../tables/texts.ts'
import { ClassCard } from './ClassCard.tsx'
import { folderClasses, waitingFiles } from './folder-classes.ts'
import { readPictures, tellLeftOut, withoutZips } from './image-files.ts'
import { OpenModel } from './OpenModel.tsx'
import { addPictures } from './own-images.ts'
import { teachTexts as words } from './texts.ts'

interface Props {
  /** key of the class for which the camera is on */
  camera: string | null
  onCamera(key: string | null): void
}

/** The classes of the room, with this tab's pictures of each. */
export function Classes({ camera, onCamera }: Props) {
  const classes = useLab((state) => state.room.classes)
  const learning = useLab((state) => isActive(state.run))
  const steered = useLab(({ room }) => isLockedByOtherTab(room))
  const touched = useRef<string | null>(null)
  const section = useRef<HTMLElement>(null)
  const count = useRef(classes.length)
  // When a class is removed, its button disappears together with the focus, so the section takes
  // the focus.
  useEffect(() => {
    if (classes.length < count.current && document.activeElement === document.body)
      section.current?.focus({ preventScroll: true })
    count.current = classes.length
  }, [classes.length])
  usePaste((files) => {
    const key =
      classes.find((taught) => taught.key === (camera ?? touched.current))?.key ?? classes[0]?.key
    if (key) void takeFiles(files, key)
  })
  return (
    <section ref={section} tabIndex={-1} className="taught-classes" aria-label={words.classes}>
      {classes.length === 0 ? (
        steered ? (
          <p className="empty">{words.askTeacher}</p>
        ) : (
          <FirstClasses />
        )
      ) : (
        <ul>
          {classes.map((taught) => (
            <li
              key={taught.key}
              onPointerEnter={() => {
                touched.current = taught.key
              }}
            >
              <ClassCard
                taught={taught}
                camera={camera === taught.key}
                onCamera={(on) => onCamera(on ? taught.key : null)}
                onFiles={(files) => takeFiles(files, taught.key)}
                locked={learning}
              />
            </li>
          ))}
        </ul>
      )}
      {!learning && !steered && <AddClass />}
      {!learning && (!steered || classes.length > 0) && <FolderZone />}
      {classes.length === 0 && (
        <Group gap={0} justify="space-between">
          <OpenModel />
          <Button variant="subtle" leftSection={<Table2Icon />} onClick={() => showScreen('table')}>
            {tableTexts.instead}
          </Button>
        </Group>
      )}
    </section>
  )
}

/** Examples of classes, for a room that has none yet. */
function FirstClasses() {
  const { nameClass } = useDataActions()
  const add = async (names: readonly string[]) => {
    for (const name of names)
      await nameClass(createClassKey(useLab.getState().room.classes, name), name)
  }
  return (
    <Stack className="first-classes" gap={8} mb={24} ta="center">
      <h2>{words.ask}</h2>
      <p className="dim">{words.askMore}</p>
      <Group className="examples" justify="center" gap={8} mt={12}>
        {words.examples.map((names) => (
          <Button
            key={names[0]}
            size="md"
            variant="light"
            onClick={() => void add(names).catch(logIgnored('data', 'adding classes'))}
          >
            {names.join(' · ')}
          </Button>
        ))}
      </Group>
    </Stack>
  )
}

function AddClass() {
  const { nameClass } = useDataActions()
  const classes = useLab((state) => state.room.classes)
  const [name, setName] = useState('')
  const add = async () => {
    await nameClass(createClassKey(classes, name), name)
    setName('')
  }
  return (
    <Group
      component="form"
      gap={8}
      mt={12}
      wrap="nowrap"
      onSubmit={(event) => {
        event.preventDefault()
        // A refusal appears as a notice. The name stays in the field, so that it can be changed.
        add().catch(logIgnored('data', 'adding a class'))
      }}
    >
      <TextInput
        size="sm"
        flex={1}
        aria-label={words.newClass}
        placeholder={words.newClassExample}
        value={name}
        onChange={(event) => setName(event.currentTarget.value)}
      />
      <Button size="sm" type="submit" variant="default" disabled={name.trim() === ''}>
        {words.add}
      </Button>
    </Group>
  )
}

/** Reads a folder whose subfolders are classes, and adds those that the room does not have yet. */
function FolderZone() {
  const { nameClass } = useDataActions()
  const [progress, setProgress] = useState<string | null>(null)
  const [outcome, setOutcome] = useState<string | null>(null)
  const take = async (dropped: File[]) => {
    try {
      setOutcome(null)
      setProgress(words.unpacking)
      const read = await readFolder(dropped, (done, total) =>
        setProgress(words.reading(done, total)),
      ).catch((error: Error) => {
        addToLog('warning', error.message)
        throw error
      })
      const found = await folderClasses(useLab.getState().room.classes, read)
      if (typeof found === 'string') return addToLog('warning', found)
      for (const { key, name, pictures } of found.classes) {
        const own = key ?? createClassKey(useLab.getState().room.classes, name)
        if (key === null) await nameClass(own, name)
        addPictures(own, pictures)
      }
      const { classes } = useLab.getState().room
      const added = found.classes.map((one) => ({
        ...one,
        name: classes.find(({ key }) => key === one.key)?.name ?? one.name,
      }))
      setOutcome(
        [words.added(added), ...found.notes.map((note) => `${note}.`), ...read.notes].join(' '),
      )
      tellLeftOut(found.leftOut, read.cutOff)
    } finally {
      setProgress(null)
    }
  }
  useEffect(() => {
    if (waitingFiles.length > 0)
      void take(waitingFiles.splice(0)).catch(logIgnored('data', 'adding images'))
  })
  const dropzone = useDropzone({
    onDropAccepted: (files) => void take(files).catch(logIgnored('data', 'adding images')),
    disabled: progress !== null,
  })
  return (
    <>
      <div
        {...dropzone.getRootProps({ 'aria-label': words.folderHint })}
        className="folder-zone"
        data-accept={dropzone.isDragAccept || undefined}
      >
        <input {...dropzone.getInputProps({ 'aria-label': words.folder, webkitdirectory: '' })} />
        <Group gap={8} wrap="nowrap">
          <FolderIcon />
          <span role="status">{progress ?? words.folderHint}</span>
        </Group>
      </div>
      <p role="status" className="dim">
        {outcome}
      </p>
    </>
  )
}

async function readFolder(dropped: File[], onProgress: (done: number, total: number) => void) {
  const [files, { readPackedFiles }] = await Promise.all([
    withoutZips(dropped),
    import('./packed-files.ts'),
  ])
  return (
    (await readPackedFiles(files, onProgress)) ??
    readPictures(files, (done) => onProgress(done, files.length))
  )
}

async function takeFiles(files: readonly File[], key: string): Promise<void> {
  const { pictures, leftOut, beside, cutOff, notes } = await readPictures(files)
  for (const note of notes) addToLog('warning', note)
  tellLeftOut(
    [...leftOut, ...beside.map(({ file }) => ({ file, why: 'no image' as const }))],
    cutOff,
  )
  addPictures(
    key,
    pictures.map(({ bytes }) => bytes),
  )
}

/** Calls `onFiles` with pictures that are pasted anywhere on the page. */
function usePaste(onFiles: (files: File[]) => void): void {
  const handler = useRef(onFiles)
  handler.current = onFiles
  useEffect(() => {
    const paste = ({ clipboardData, defaultPrevented }: ClipboardEvent) => {
      // The card that has the focus has handled them already.
      if (defaultPrevented) return
      const files = [...(clipboardData?.files ?? [])].filter(({ type }) =>
        type.startsWith('image/'),
      )
      if (files.length > 0) handler.current(files)
    }
    window.addEventListener('paste', paste)
    return () => window.removeEventListener('paste', paste)
  }, [])
}
