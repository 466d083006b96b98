/*
 * Registers the classroom features with the page, as an *extra* (a plug-in): leading a class,
 * composing lessons, and assignments that students hand in. Their code is loaded when it is first
 * used.
 */

import { Button, Menu } from '@mantine/core'
import { lazy } from 'react'
import { isEmbedded, pageTexts } from '../../app/api/base.ts'
import type { PageExtra, PageState } from '../../app/api/lab.ts'
import { lazyExport, waitForState } from '../../app/api/lab.ts'
import { getLessonStep, isAssignment } from '../../app/api/lessons.ts'
import { HeaderCodeButton, LeadClassButton } from './class/ClassDialog.tsx'
import { initializeClass, isPupilIn, isTeacherIn } from './class/classes.ts'
import { keepOpenAcrossReloads, openComposer } from './page-actions.ts'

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

const texts = { compose: 'Share as lesson…', check: 'Check what was handed in…', handIn: 'Hand in' }

const importSubmissions = () => import('./assignments/handed-in.ts')
const importClassStart = () => import('./class/ClassStart.tsx')
const openCheck = () =>
  void importSubmissions().then(({ openSubmissionCheck }) => openSubmissionCheck())
const hasAssignment = ({ lesson }: PageState) => lesson !== null && isAssignment(lesson.lesson)

export const classroomPage: PageExtra = {
  screens: [
    {
      name: 'class',
      title: pageTexts.views.class,
      Content: lazyExport(importClassStart, 'ClassStart'),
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
  /** Components that are inserted into named slots of the page, each while its `when` holds. */
  parts: {
    /** the buttons on the start page */
    doors: { Content: LeadClassButton },
    headerButtons: { Content: HeaderCodeButton },
    belowHeader: {
      Content: lazyExport(importClassStart, 'CodeBar'),
      when: ({ room, screen }) => isTeacherIn(room) && screen !== 'class',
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
          <Menu.Item onClick={openComposer}>{texts.compose}</Menu.Item>
          <Menu.Item onClick={openCheck}>{texts.check}</Menu.Item>
        </>
      ),
    },
    lessonStep: {
      Content: lazyExport(() => import('./assignments/Questions.tsx'), 'Questions'),
      when: (_, { position }) => getLessonStep(position).questions.length > 0,
    },
    // An assignment ends with “Hand in” instead of “Finish”, because leaving the lesson would also
    // close what is to be handed in.
    lessonEnd: {
      Content: ({ variant }) => (
        <Button
          variant={variant}
          onClick={() => void importSubmissions().then(({ openHandIn }) => openHandIn())}
        >
          {texts.handIn}
        </Button>
      ),
      when: (_, { position }) => isAssignment(position.lesson),
    },
  },
  /**
   * The handlers of files that the user opens. The one with the highest priority is asked first.
   */
  fileTypes: [
    {
      priority: 30,
      accepts: ([{ name }]) => /\.json$/i.test(name),
      open: async ([file]) => (await import('./composer/lesson-file.ts')).openLessonFile(file),
    },
    {
      priority: 20,
      accepts: (files, { checking }) =>
        checking || files.some(({ name }) => /\.html?$/i.test(name)),
      open: async (files) => (await importSubmissions()).addSubmissionFiles(files),
    },
  ],
  /** While this holds, runs that other people start leave this tab out. */
  isOccupied: ({ composing, view }) => composing || view === 'assignment',
  beforeRoom() {
    keepOpenAcrossReloads('composing', openComposer)
    keepOpenAcrossReloads('checking', openCheck)
  },
  start({ tab, actions }) {
    if (isEmbedded) return
    initializeClass(actions)
    // The runs of an assignment are the rows of a table, which the tabs of a room can share.
    void waitForState((state) => hasAssignment(state) || state.room.sharedRows !== null)
      .then(() => import('./assignments/share-rows.ts'))
      .then(({ joinRowSharing }) => joinRowSharing(tab, actions))
  },
}
