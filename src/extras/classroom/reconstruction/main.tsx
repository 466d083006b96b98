import { mountPage } from '../../../app/api/side-page.ts'
import { ReconstructionApp } from './ReconstructionApp.tsx'
import { texts } from './texts.ts'

mountPage(texts.title, <ReconstructionApp />)
