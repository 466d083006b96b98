export {
  atStep,
  axisNames,
  fieldLabel,
  fieldUnit,
  optionLabel,
  shortLabel,
  stepsText,
} from './labels.ts'
export { pageTexts } from './page.ts'
