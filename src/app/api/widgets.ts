/*
 * The app's API for extras (the optional features in src/extras): shared React components and
 * colors.
 */

export { getWorkerColor } from '../base/theme.ts'
export { AddressProblems } from '../base/widgets/AddressProblems.tsx'
export { Card } from '../base/widgets/Card.tsx'
export { Choice } from '../base/widgets/Choice.tsx'
export { ClassName } from '../base/widgets/ClassName.tsx'
export { CopyButton } from '../base/widgets/CopyButton.tsx'
export { Dialog } from '../base/widgets/Dialog.tsx'
export { HelpMark } from '../base/widgets/HelpMark.tsx'
export { LazySelect } from '../base/widgets/LazySelect.tsx'
export { Marker, WorkerMarkers } from '../base/widgets/Marker.tsx'
export { Picture } from '../base/widgets/Picture.tsx'
export { SectionBoundary } from '../base/widgets/SectionBoundary.tsx'
export { StartPageButton } from '../base/widgets/StartPageButton.tsx'
export { getTypedKey } from '../base/widgets/typed-key.ts'
