export { type AgreedTables, agreeOn, dealRows } from './agreed.ts'
export { addReadingFlags, addTableFlags, refuseTableFlags, TABLE, type TableWords, tableWords } from './choice.ts'
export { predictRows } from './predict-rows.ts'
export { recipeBeneath, runOfTables, withoutTables } from './run-of-tables.ts'
