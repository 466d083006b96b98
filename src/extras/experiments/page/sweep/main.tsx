import { showPage } from '../../../../app/base/widgets/page.tsx'
import { SweepApp } from './SweepApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <SweepApp />)
