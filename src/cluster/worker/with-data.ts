import { createDatasetLoader } from '../datasets/dataset-loader.ts'
import type { DataAccess, DataRun, RunData } from './data-loader.ts'

/** Opens the data of a run for as long as `prepare` takes. */
export async function withData<Result>(
  run: DataRun,
  dataAccess: DataAccess,
  prepare: (data: RunData) => Promise<Result>,
): Promise<Result> {
  const source = dataAccess.sources?.find(({ isFor }) => isFor(run.config))
  const data = (await source?.open(run, dataAccess)) ?? { load: createDatasetLoader(dataAccess) }
  try {
    return await prepare(data)
  } finally {
    await data.close?.()
  }
}
