/*
 * A run's settings have three version switches, so that stored runs repeat bitwise. Only this file
 * reads them; other code asks for a behavior by its name. docs/reference/compatibility.md says what
 * earlier versions did.
 *
 *     if (behaviorOf(config).quantizesModelsToSigns) …
 */

/** Whichever is absent has its default. */
export interface Switches {
  trainerVersion?: number
  drawVersion?: number
  pipelineVersion?: number
}

export function behaviorOf({ trainerVersion = 7, drawVersion = 5, pipelineVersion = 6 }: Switches) {
  const [trains7, draws5] = [trainerVersion >= 7, drawVersion >= 5]
  return {
    /** Frozen BatchNorm is folded into the convolution before it. */
    foldsBatchNorm: trainerVersion >= 8,
    /** Compressed gossip sends all kinds of vectors of a step in one message. */
    gossipsInOneMessage: trains7,
    /** Gossip with at most 4 bits sends the changes of close models as signs. */
    quantizesModelsToSigns: trains7,
    /** Muon orthogonalizes in float32, on the device, instead of float64. */
    orthogonalizesInFloat32: trains7,
    /** AdamW and Muon leave constant tensors alone. */
    skipsConstants: trains7,
    /**
     * Workers that never communicate keep their own BatchNorm statistics when the averaged model is
     * calibrated.
     */
    keepsOwnStatistics: trains7,
    /** Workers with a common model freeze the same BatchNorm statistics. */
    freezesCommonStatistics: trains7,
    /**
     * The factor by which an algorithm's recipe scales the learning rate does not apply to personal
     * tensors.
     */
    keepsPersonalRate: trains7,
    /** With personal tensors, the first worker tests the averaged model alone. */
    firstTestsAveraged: trains7,
    /** With gradient tracking, a lost message fails its link in both directions. */
    losesBothDirections: trains7,
    /** Shards of ten images or fewer can differ in size. */
    variesTinyShards: draws5,
    /** Clients with more images are likelier to be asked for their loss. */
    asksClientsBySize: draws5,
    /** The groups of workers in a Dirichlet partition are about equally large. */
    balancesGroups: drawVersion >= 6,
    /** All copies of an example go to one worker, and to one side of the split. */
    keepsCopiesTogether: pipelineVersion >= 6,
    /** A split into training and test examples that the user's files give is kept. */
    keepsGivenSplit: pipelineVersion >= 7,
  }
}

/** What the front ends do differently for the defaults of a version. */
export const frontEndBehaviorOf = (version: number) => ({
  /** A run that begins from a model's file takes its data set from there. */
  takesDatasetFromModel: version >= 7,
  /** Own images get the size and the statistics of the model from which their run begins. */
  takesFormatFromModel: version >= 8,
  /** Where nobody has chosen `pipelineVersion`, the data decides whether a given split is kept. */
  findsGivenSplit: version >= 7,
  /**
   * A sweep's grid of learning rates grows at its edges, and workers that never communicate are
   * judged by their local models.
   */
  growsGrids: version >= 7,
  /** Among a sweep's rows with fewer bits, that of an uncompressed run is named by its 32. */
  namesDenseRows: version >= 7,
})
