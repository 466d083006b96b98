import { showPage } from '../../../../app/base/widgets/page.tsx'
import { QuadraticApp } from './QuadraticApp.tsx'
import { texts } from './texts.ts'

showPage(texts.title, <QuadraticApp />)
