export { atStep, axisNames, fieldLabel, fieldUnit, inWordsOf, optionLabel, shortLabel, stepsText } from './labels.ts'
export { pageTexts } from './page.ts'
