import type { ImageClass, LeftOutFile } from '../../images/image-folder.ts'
import type { Owner } from './owners.ts'
import type { ImageSource } from './read-images.ts'

/**
 * The images in a folder or file that the user has named, with their classes and owners, before
 * they are decoded.
 */
export interface ImageListing {
  /** the path that the user gave */
  folder: string
  /** the subfolder that contains the classes; empty if the folder contains them itself */
  base: string
  /** in the order of their class indices */
  classes: ImageClass[]
  /** whether the classes come from folders, and not from a table or from the names of the files */
  hasFolders: boolean
  /** the paths of the images relative to `base`, with / between names, sorted by class */
  files: string[]
  /** where each of these images is read from */
  sources: ImageSource[]
  labels: Uint8Array
  /** the split that each image is in, such as train; null if it is in none */
  splits: (string | null)[]
  /** the federated clients to which the images belong; null if there are none */
  owners: Owner[] | null
  /**
   * set if the files hold many images each, such as .npz; the images are then in the order of the
   * files
   */
  isPacked?: true
  leftOut: LeftOutFile[]
  /** sentences that tell the user how the folder was understood */
  notes: string[]
}
