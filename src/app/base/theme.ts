/*
 * The theme of the UI library Mantine, and the color and marker shape that identify each worker.
 */

import { createTheme, InputWrapper, Menu, Progress, Textarea, TextInput } from '@mantine/core'
import { pageTexts } from './texts/page.ts'

const extraSmallSize = { defaultProps: { size: 'xs' } }
const labeledCloseButton = { defaultProps: { closeButtonProps: { 'aria-label': pageTexts.close } } }

/**
 * Mantine's theme, with one accent color for all controls. The workers' colors are in styles.css
 * (`--worker-0` ...).
 */
export const theme = createTheme({
  primaryColor: 'indigo',
  primaryShade: 7,
  defaultRadius: 'md',
  respectReducedMotion: true,
  fontFamily:
    'system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", "Liberation Sans", Arial, sans-serif',
  headings: { fontWeight: '600' },
  components: {
    Button: extraSmallSize,
    MultiSelect: extraSmallSize,
    NativeSelect: extraSmallSize,
    Select: { defaultProps: { size: 'xs', allowDeselect: false, checkIconPosition: 'right' } },
    Slider: { defaultProps: { size: 'sm', label: null } },
    Tooltip: { defaultProps: { multiline: true, maw: 260 } },
    Modal: labeledCloseButton,
    Drawer: labeledCloseButton,
    // Mantine's own gray has too little contrast for small text.
    InputWrapper: InputWrapper.extend({ styles: { description: { color: 'var(--dim)' } } }),
    // Menus open with the focus on the first item, and the Tab key moves through the items as well.
    Menu: Menu.extend({
      defaultProps: { withInitialFocusPlaceholder: false, menuItemTabIndex: 0 },
      styles: { label: { color: 'var(--dim)' } },
    }),
    // Users may type right-to-left text, so the first letter decides the direction. Mantine would
    // put a plain `dir` prop on a wrapper instead of the input.
    TextInput: TextInput.extend({
      defaultProps: { size: 'xs', attributes: { input: { dir: 'auto' } } },
    }),
    Textarea: Textarea.extend({
      defaultProps: { size: 'xs', attributes: { input: { dir: 'auto' } } },
    }),
    // An animated bar would make the browser repaint all the time, on a core that is needed for
    // training.
    Progress: Progress.extend({ defaultProps: { transitionDuration: 0 } }),
  },
  fontSizes: { xs: '0.75rem', sm: '0.8125rem', md: '0.875rem', lg: '1rem', xl: '1.125rem' },
})

/**
 * The colors are the Okabe-Ito palette without black, which marks the mean, followed by the same
 * hues with another lightness.
 */
const WORKER_COLOR_COUNT = 16

export const getWorkerColor = (rank: number) => `var(--worker-${rank % WORKER_COLOR_COUNT})`

/**
 * Workers differ in shape as well as in color. 7 shapes and 16 colors share no factor, so the first
 * 112 workers all look different.
 */
const markerShapes = ['circle', 'square', 'triangle', 'diamond', 'cross', 'wedge', 'star'] as const
export type MarkerShape = (typeof markerShapes)[number]

export const getWorkerShape = (rank: number): MarkerShape =>
  markerShapes[rank % markerShapes.length]
