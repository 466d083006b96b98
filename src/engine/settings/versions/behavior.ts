/*
 * A run has three version switches: settings whose lower values make stored runs bitwise
 * reproducible. Code outside this folder never compares them, and asks for a behavior by its name
 * instead. docs/reference/compatibility.md says what earlier versions did.
 *
 *     if (getRunBehavior(config).quantizesModelsToSigns) …
 */

/** A switch that is absent has its default. */
export interface VersionSwitches {
  trainerVersion?: number
  drawVersion?: number
  pipelineVersion?: number
}

export function getRunBehavior({
  trainerVersion = 7,
  drawVersion = 5,
  pipelineVersion = 6,
}: VersionSwitches) {
  const sinceTrainer7 = trainerVersion >= 7
  const sinceDraw5 = drawVersion >= 5
  return {
    /**
     * Quick evaluations (early ones, on few examples) send the models as float16, local models are
     * tested on a sample of their part of the test set, invariants are checked on a sample of the
     * entries, and tests fold BatchNorm.
     */
    evaluatesCheaply: trainerVersion >= 9,
    /** Frozen BatchNorm is folded into the convolution before it. */
    foldsBatchNorm: trainerVersion >= 8,
    /** Compressed gossip sends all kinds of vectors of a step in one message. */
    gossipsInOneMessage: sinceTrainer7,
    /**
     * Gossip with at most 4 bits per value sends a model's change as signs if the models are close
     * together.
     */
    quantizesModelsToSigns: sinceTrainer7,
    /** Muon orthogonalizes in float32, on the device, instead of float64. */
    orthogonalizesInFloat32: sinceTrainer7,
    /** AdamW and Muon do not update tensors that are constant. */
    skipsConstants: sinceTrainer7,
    /**
     * Workers that never communicate keep their own BatchNorm statistics when the averaged model is
     * calibrated.
     */
    keepsOwnStatistics: sinceTrainer7,
    /**
     * Workers whose algorithm keeps their models equal also freeze the same BatchNorm statistics.
     */
    freezesCommonStatistics: sinceTrainer7,
    /**
     * The factor by which an algorithm's recipe scales the learning rate does not apply to personal
     * tensors, which a worker never sends.
     */
    keepsPersonalRate: sinceTrainer7,
    /** With personal tensors, the first worker tests the averaged model alone. */
    firstTestsAveraged: sinceTrainer7,
    /** With gradient tracking, a lost message fails its link in both directions. */
    losesBothDirections: sinceTrainer7,
    /** Shards of ten images or fewer can differ in size. */
    variesTinyShards: sinceDraw5,
    /** In power-of-choice sampling, clients with more images are likelier to be candidates. */
    samplesCandidatesBySize: sinceDraw5,
    /** The groups of workers in a Dirichlet partition are about equally large. */
    balancesGroups: drawVersion >= 6,
    /** All duplicates of an example go to one worker, and to one side of the train/test split. */
    keepsCopiesTogether: pipelineVersion >= 6,
    /** A split into training and test examples that the user's files give is kept. */
    keepsGivenSplit: pipelineVersion >= 7,
  }
}

/** Returns what commands and pages do differently for a version of the settings. */
export const getFrontEndBehavior = (version: number) => ({
  /** A run that begins from a model's file takes its data set from there. */
  takesDatasetFromModel: version >= 7,
  /** The user's images get the size and the statistics of the model from which their run begins. */
  takesFormatFromModel: version >= 8,
  /**
   * If the user has not set `pipelineVersion`, the data decides whether the train/test split of the
   * user's files is kept.
   */
  findsGivenSplit: version >= 7,
  /**
   * A sweep's grid of learning rates grows at its edges, and workers that never communicate are
   * judged by their local models.
   */
  growsGrids: version >= 7,
  /**
   * In a sweep that compares quantization levels, the name of the uncompressed row includes its 32
   * bits.
   */
  namesDenseRows: version >= 7,
})
