import { showPage } from '../../../app/base/widgets/page.tsx'
import { ReconstructionApp } from './ReconstructionApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <ReconstructionApp />)
