/*
 * The app's API for extras (the optional features in src/extras): the frame for an extra's own HTML
 * page. This is a separate module, so that the start page does not load the frame's styles.
 */

export { mountPage, Page } from '../base/widgets/page.tsx'
