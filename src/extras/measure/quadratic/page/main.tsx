/*
 * Serves two pages under one URL: the quadratic experiment if the query has one of its fields, and
 * the playground otherwise.
 */

import { readPageQuery } from '../../../../app/api/base.ts'
import { mountPage } from '../../../../app/api/side-page.ts'
import { Playground } from '../../playground/Playground.tsx'
import { experimentFields } from '../experiment.ts'
import { QuadraticApp } from './QuadraticApp.tsx'
import { texts } from './texts.ts'

const query = readPageQuery()
if (experimentFields.some((field) => query.has(field))) mountPage(texts.title, <QuadraticApp />)
else mountPage('Playground', <Playground />)
