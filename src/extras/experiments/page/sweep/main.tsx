import { showPage } from '../../../../app/api/side-page.ts'
import { SweepApp } from './SweepApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <SweepApp />)
