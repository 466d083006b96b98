/* The extras' kinds of data, for every thread that prepares workers. */

import type { DataSource } from '../cluster/index.ts'
import { ownDataSource } from './own-data/loader/index.ts'

export const dataSources: readonly DataSource[] = [ownDataSource]
