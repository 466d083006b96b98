import { mountPage } from '../../../../app/api/side-page.ts'
import { SweepApp } from './SweepApp.tsx'
import { texts } from './texts.ts'

mountPage(texts.title, <SweepApp />)
