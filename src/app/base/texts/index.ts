export { atStep, axisNames, fieldLabel, fieldUnit, inPassages, optionLabel, shortLabel, stepsText } from './labels.ts'
export { pageTexts } from './page.ts'
