/*
 * The list of classes on the screen "Teach it together", with the controls that add classes and
 * import folders of images. The classes are shared by the room, but the images stay in this tab.
 */

import { Button, Group, Stack, TextInput } from '@mantine/core'
import { FolderIcon, Table2Icon } from 'lucide-react'
import { useEffect, useRef, useState } from 'react'
import { useDropzone } from 'react-dropzone'
import { isActive, isLockedByOtherTab } from '../../../../app/api/base.ts'
import { addToLog, showScreen, useLab } from '../../../../app/api/lab.ts'
import { logIgnored } from '../../../../engine/index.ts'
import { createClassKey } from '../../room/taught-classes.ts'
import { useDataActions } from '../actions.ts'
import { OpenModelButton } from '../OpenModelButton.tsx'
import { StoredData } from '../stored/StoredData.tsx'
import { tableTexts } from '../tables/texts.ts'
import { ClassCard } from './ClassCard.tsx'
import { matchFolderClasses, pendingDroppedFiles } from './folder-classes.ts'
import { expandZipFiles, logLeftOutFiles, readDroppedImages } from './image-files.ts'
import { addNewImages, givenTestImages } from './own-images.ts'
import { teachTexts as words } from './texts.ts'

interface Props {
  /** key of the class for which the camera is on */
  cameraClassKey: string | null
  onCamera(key: string | null): void
}

export function Classes({ cameraClassKey, onCamera }: Props) {
  const classes = useLab((state) => state.room.classes)
  const isTraining = useLab((state) => isActive(state.run))
  const isLockedByOther = useLab(({ room }) => isLockedByOtherTab(room))
  // Pasted images go to the class whose camera is on, or else to the one that the pointer was last
  // over.
  const lastHoveredKey = useRef<string | null>(null)
  const section = useRef<HTMLElement>(null)
  const previousCount = useRef(classes.length)
  // When a class is removed, its button disappears together with the focus, so the section takes
  // the focus.
  useEffect(() => {
    if (classes.length < previousCount.current && document.activeElement === document.body)
      section.current?.focus({ preventScroll: true })
    previousCount.current = classes.length
  }, [classes.length])
  usePaste((files) => {
    const preferredKey = cameraClassKey ?? lastHoveredKey.current
    const key =
      classes.find((taughtClass) => taughtClass.key === preferredKey)?.key ?? classes[0]?.key
    if (key) void addFilesToClass(files, key)
  })
  const placeholder = isLockedByOther ? (
    <p className="empty">{words.teacherChoosesClasses}</p>
  ) : (
    <ExampleClasses />
  )
  return (
    <section ref={section} tabIndex={-1} className="taught-classes" aria-label={words.classes}>
      {classes.length === 0 ? (
        placeholder
      ) : (
        <ul>
          {classes.map((taughtClass) => (
            <li
              key={taughtClass.key}
              onPointerEnter={() => {
                lastHoveredKey.current = taughtClass.key
              }}
            >
              <ClassCard
                taughtClass={taughtClass}
                isCameraOn={cameraClassKey === taughtClass.key}
                onCamera={(isOn) => onCamera(isOn ? taughtClass.key : null)}
                onFiles={(files) => addFilesToClass(files, taughtClass.key)}
                isLocked={isTraining}
              />
            </li>
          ))}
        </ul>
      )}
      {!isTraining && !isLockedByOther && <AddClassForm />}
      {!isTraining && (!isLockedByOther || classes.length > 0) && <FolderDropZone />}
      {classes.length === 0 && (
        <Group gap={0} justify="space-between">
          <OpenModelButton />
          <Button variant="subtle" leftSection={<Table2Icon />} onClick={() => showScreen('table')}>
            {tableTexts.switchFromImages}
          </Button>
        </Group>
      )}
      {classes.length === 0 && !isLockedByOther && <StoredData kind="images" />}
    </section>
  )
}

/** Examples of classes, for a room that has none yet. */
function ExampleClasses() {
  const { nameClass } = useDataActions()
  const addClasses = async (names: readonly string[]) => {
    for (const name of names)
      await nameClass(createClassKey(useLab.getState().room.classes, name), name)
  }
  return (
    <Stack className="first-classes" gap={8} mb={24} ta="center">
      <h2>{words.firstClassesHeading}</h2>
      <p className="dim">{words.firstClassesHint}</p>
      <Group className="examples" justify="center" gap={8} mt={12}>
        {words.examples.map((names) => (
          <Button
            key={names[0]}
            size="md"
            variant="light"
            onClick={() => void addClasses(names).catch(logIgnored('data', 'adding classes'))}
          >
            {names.join(' · ')}
          </Button>
        ))}
      </Group>
    </Stack>
  )
}

function AddClassForm() {
  const { nameClass } = useDataActions()
  const classes = useLab((state) => state.room.classes)
  const [name, setName] = useState('')
  const addClass = async () => {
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
        addClass().catch(logIgnored('data', 'adding a class'))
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
function FolderDropZone() {
  const { nameClass } = useDataActions()
  const [progress, setProgress] = useState<string | null>(null)
  const [outcome, setOutcome] = useState<string | null>(null)
  const importFolder = async (droppedFiles: File[]) => {
    try {
      setOutcome(null)
      setProgress(words.unpacking)
      const contents = await readFolder(droppedFiles, (doneCount, total) =>
        setProgress(words.reading(doneCount, total)),
      ).catch((error: Error) => {
        addToLog('warning', error.message)
        throw error
      })
      const folderResult = await matchFolderClasses(useLab.getState().room.classes, contents)
      // A string says why the folder cannot be used.
      if (typeof folderResult === 'string') return addToLog('warning', folderResult)
      for (const image of folderResult.testPictures) givenTestImages.add(image)
      let repeatedCount = 0
      for (const folderClass of folderResult.classes) {
        const { key, name, pictures } = folderClass
        const classKey = key ?? createClassKey(useLab.getState().room.classes, name)
        // A folder's class has no key if the room lacks it. `nameClass` then adds it.
        if (key === null) await nameClass(classKey, name)
        folderClass.pictures = addNewImages(classKey, pictures)
        repeatedCount += pictures.length - folderClass.pictures.length
      }
      const { classes } = useLab.getState().room
      const addedClasses = folderResult.classes.map((folderClass) => ({
        ...folderClass,
        name: classes.find(({ key }) => key === folderClass.key)?.name ?? folderClass.name,
      }))
      setOutcome(
        [
          words.added(addedClasses),
          ...(repeatedCount > 0 ? [words.addedBefore(repeatedCount)] : []),
          ...folderResult.notes.map((note) => `${note}.`),
          ...contents.notes,
        ].join(' '),
      )
      logLeftOutFiles(folderResult.leftOut, contents.truncatedFiles)
    } finally {
      setProgress(null)
    }
  }
  // Imports the files that were dropped on another screen.
  useEffect(() => {
    if (pendingDroppedFiles.length > 0)
      void importFolder(pendingDroppedFiles.splice(0)).catch(logIgnored('data', 'adding images'))
  })
  const dropzone = useDropzone({
    onDropAccepted: (files) => void importFolder(files).catch(logIgnored('data', 'adding images')),
    disabled: progress !== null,
    noDragEventsBubbling: true,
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

/**
 * Reads the packed data set files among the dropped ones or, if there are none, the image files.
 */
async function readFolder(
  droppedFiles: File[],
  onProgress: (doneCount: number, total: number) => void,
) {
  const [files, { readPackedFiles }] = await Promise.all([
    expandZipFiles(droppedFiles),
    import('./packed-files.ts'),
  ])
  return (
    (await readPackedFiles(files, onProgress)) ??
    readDroppedImages(files, (doneCount) => onProgress(doneCount, files.length))
  )
}

async function addFilesToClass(files: readonly File[], key: string): Promise<void> {
  const {
    pictures,
    leftOut,
    sideFiles: labelFiles,
    truncatedFiles,
    notes,
  } = await readDroppedImages(files)
  for (const note of notes) addToLog('warning', note)
  logLeftOutFiles(
    [...leftOut, ...labelFiles.map(({ file }) => ({ file, reason: 'no image' as const }))],
    truncatedFiles,
  )
  const addedImages = addNewImages(
    key,
    pictures.map(({ bytes }) => bytes),
  )
  const repeatedCount = pictures.length - addedImages.length
  if (repeatedCount > 0) addToLog('warning', words.addedBefore(repeatedCount))
}

/** Calls `onFiles` with images that are pasted anywhere on the page. */
function usePaste(onFiles: (files: File[]) => void): void {
  const handler = useRef(onFiles)
  handler.current = onFiles
  useEffect(() => {
    const handlePaste = ({ clipboardData, defaultPrevented }: ClipboardEvent) => {
      // A class card that has the focus has already handled this paste.
      if (defaultPrevented) return
      const files = [...(clipboardData?.files ?? [])].filter(({ type }) =>
        type.startsWith('image/'),
      )
      if (files.length > 0) handler.current(files)
    }
    window.addEventListener('paste', handlePaste)
    return () => window.removeEventListener('paste', handlePaste)
  }, [])
}
