export { addReadingFlags, addTableFlags, choiceOf, refuseTableFlags, TABLE, wishesOf } from './choice.ts'
export { readTables } from './files.ts'
export { predictRows } from './predict-rows.ts'
export { runOfTables } from './run-of-tables.ts'
