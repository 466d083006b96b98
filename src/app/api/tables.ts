/*
 * For extras: tables. They have their own file here, because the start page does not need them all.
 */

export { HeadedTable } from '../base/widgets/HeadedTable.tsx'
export { type Column, HeatTable, MAX_COLUMNS_WITH_NUMBERS } from '../base/widgets/HeatTable.tsx'
