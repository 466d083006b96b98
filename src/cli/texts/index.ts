export { runOfTexts } from './run-of-texts.ts'
