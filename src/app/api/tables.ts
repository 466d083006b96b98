/*
 * The app's API for extras (the optional features in src/extras): table components. They are
 * separate from widgets.ts, so that the start page does not load them all.
 */

export { HeadedTable } from '../base/widgets/HeadedTable.tsx'
export { type Column, HeatTable, MAX_COLUMNS_WITH_NUMBERS } from '../base/widgets/HeatTable.tsx'
