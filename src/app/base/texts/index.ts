export {
  adaptAxisNames,
  formatStep,
  formatStepCount,
  getFieldLabel,
  getFieldUnit,
  getOptionLabel,
  getShortOptionLabel,
} from './labels.ts'
export { pageTexts } from './page.ts'
