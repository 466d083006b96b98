import path from 'node:path'
import type { PublishedFile } from '../../engine/index.ts'
import { type DownloadJob, downloadFromBestSource } from './download-files.ts'

/** Downloads one file, which stays where it is. */
export const downloadOne = (
  { file, ...published }: Omit<PublishedFile, 'fileName'> & { file: string },
  options: Partial<DownloadJob<void>> = {},
) =>
  downloadFromBestSource({
    sources: [
      {
        folder: path.dirname(file),
        files: [{ ...published, fileName: path.basename(file) }],
        keepsFiles: true,
        use: async () => {},
      },
    ],
    findResult: async () => null,
    ...options,
  })
