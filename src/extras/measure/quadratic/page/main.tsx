import { showPage } from '../../../../app/base/widgets/page.tsx'
import { Playground } from '../../playground/Playground.tsx'
import { experimentFields } from '../experiment.ts'
import { QuadraticApp } from './QuadraticApp.tsx'
import { texts } from './texts.ts'

const query = new URLSearchParams(location.search)
if (experimentFields.some((field) => query.has(field))) showPage(texts.title, <QuadraticApp />)
else showPage('Playground', <Playground />)
