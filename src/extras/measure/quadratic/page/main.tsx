import { readPageQuery } from '../../../../app/api/base.ts'
import { showPage } from '../../../../app/api/side-page.ts'
import { Playground } from '../../playground/Playground.tsx'
import { experimentFields } from '../experiment.ts'
import { QuadraticApp } from './QuadraticApp.tsx'
import { texts } from './texts.ts'

const query = readPageQuery()
if (experimentFields.some((field) => query.has(field))) showPage(texts.title, <QuadraticApp />)
else showPage('Playground', <Playground />)
