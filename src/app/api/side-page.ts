/* For extras: the frame of a page of their own. Its styles must stay out of the start page. */

export { Page, showPage } from '../base/widgets/page.tsx'
