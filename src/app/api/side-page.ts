/* For extras: the frame of a page of their own. Its styles must stay out of the start page. */

export { mountPage, Page } from '../base/widgets/page.tsx'
