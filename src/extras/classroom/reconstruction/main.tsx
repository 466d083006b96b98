import { showPage } from '../../../app/api/side-page.ts'
import { ReconstructionApp } from './ReconstructionApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <ReconstructionApp />)
