import { Button, Menu } from '@mantine/core'
import { lazy } from 'react'
import { isEmbedded, pageTexts } from '../../app/api/base.ts'
import type { PageExtra, PageState } from '../../app/api/lab.ts'
import { lazyExport, waitForState } from '../../app/api/lab.ts'
import { getLessonStep, isAssignment } from '../../app/api/lessons.ts'
import { HeaderCode, LeadDoor } from './class/ClassDoor.tsx'
import { isPupilIn, keepClass, leadsClass } from './class/leading.ts'
import { openComposer } from './composer/open-composer.ts'

declare module '../../app/lab/page-state.ts' {
  interface Screens {
    class: true
  }
  interface PageState {
    /** a lesson is being written here */
    composing?: boolean
    /** the check of what students have handed in is on screen */
    checking?: boolean
  }
}

const words = { compose: 'Share as lesson…', check: 'Check what was handed in…', handIn: 'Hand in' }

const handedIn = () => import('./assignments/handed-in.ts')
const classStart = () => import('./class/ClassStart.tsx')
const hasAssignment = ({ lesson }: PageState) => lesson !== null && isAssignment(lesson.lesson)

export const classroomPage: PageExtra = {
  screens: [
    {
      name: 'class',
      title: pageTexts.views.class,
      Content: lazyExport(classStart, 'ClassStart'),
      waitsForOthers: true,
    },
  ],
  views: [
    {
      name: 'class',
      label: pageTexts.views.class,
      Content: lazy(() => import('./class/ClassView.tsx')),
    },
    {
      name: 'assignment',
      label: pageTexts.views.assignment,
      Content: lazy(() => import('./assignments/AssignmentView.tsx')),
      when: (state) => hasAssignment(state) || state.checking === true,
    },
  ],
  parts: {
    doors: { Content: LeadDoor },
    headerButtons: { Content: HeaderCode },
    belowHeader: {
      Content: lazyExport(classStart, 'CodeBar'),
      when: ({ room, screen }) => leadsClass(room) && screen !== 'class',
    },
    dialogs: {
      Content: lazyExport(() => import('./class/NameDialog.tsx'), 'NameDialog'),
      when: ({ room }) => isPupilIn(room),
    },
    aboveForm: {
      Content: lazyExport(() => import('./composer/LessonComposer.tsx'), 'LessonComposer'),
      when: ({ composing }) => composing === true,
    },
    lessonMenu: {
      Content: () => (
        <>
          <Menu.Item onClick={openComposer}>{words.compose}</Menu.Item>
          <Menu.Item onClick={() => void handedIn().then(({ openCheck }) => openCheck())}>
            {words.check}
          </Menu.Item>
        </>
      ),
    },
    lessonStep: {
      Content: lazyExport(() => import('./assignments/Questions.tsx'), 'Questions'),
      when: (_, { place }) => getLessonStep(place).questions.length > 0,
    },
    // Leaving the lesson would also close what is to be handed in.
    lessonEnd: {
      Content: ({ variant }) => (
        <Button
          variant={variant}
          onClick={() => void handedIn().then(({ openHandIn }) => openHandIn())}
        >
          {words.handIn}
        </Button>
      ),
      when: (_, { place }) => isAssignment(place.lesson),
    },
  },
  fileTypes: [
    {
      priority: 30,
      takes: ([{ name }]) => /\.json$/i.test(name),
      open: async ([file]) => (await import('./composer/lesson-file.ts')).openLessonFile(file),
    },
    {
      priority: 20,
      takes: (files, { checking }) => checking || files.some(({ name }) => /\.html?$/i.test(name)),
      open: async (files) => (await handedIn()).checkFiles(files),
    },
  ],
  isOccupied: ({ composing, view }) => composing || view === 'assignment',
  start({ tab, actions }) {
    if (isEmbedded) return
    keepClass(actions)
    void waitForState((state) => hasAssignment(state) || state.room.sharedRows !== null)
      .then(() => import('./assignments/share-rows.ts'))
      .then(({ keepSharedRows }) => keepSharedRows(tab, actions))
  },
}
