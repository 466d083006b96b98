import type { Constraint } from '../constraints/constraint.ts'
import type { RunConfig } from '../fields/index.ts'
import type { SettingValues } from '../paths.ts'
import type { NamedRecipe, RecipeName } from '../recipes/named.ts'
import type { UserDataFacts } from '../types.ts'

/**
 * Everything that the resolver does differently for one version of the settings. The resolver
 * completes the user's explicit choices with defaults and recipes, which are presets. Settings such
 * as `trainerVersion` and `drawVersion` select between former and current behavior.
 * `getVersionRules` in versions.ts says in which version each rule changed.
 */
export interface VersionRules {
  /** Returns the defaults of this version that differ from the current ones. */
  getDefaults(run: RunConfig, choices?: SettingValues): SettingValues
  /** Whether a model brings its default hyperparameters, given the named recipe in the choices. */
  hasModelRecipes(choices: SettingValues): boolean
  /** The named recipes that this version defined differently. */
  formerNamedRecipes: Partial<Record<RecipeName, Partial<NamedRecipe>>>
  /** By algorithm id, what this version set differently for models that have no recipe. */
  formerAlgorithmRecipes: Partial<Record<string, SettingValues>>
  /**
   * Whether ResNet20 and the ViT on CIFAR have learning rates for individual algorithms, and
   * ResNet20 freezes BatchNorm with every algorithm.
   */
  hasCifarTuning: boolean
  /** Whether recipes adapt batch sizes, topology and learning rate to the workers. */
  adaptsToWorkers: boolean
  /** Whether named recipes turn on the setting `quickEvaluations`. */
  usesQuickEvaluations: boolean
  /** Whether the user's images get an imported model's input size, and measured statistics. */
  adaptsImageFormat: boolean
  /**
   * Whether new runs with frozen BatchNorm get `trainerVersion` 8, which folds BatchNorm into the
   * convolution before it.
   */
  foldsBatchNorm: boolean
  /**
   * Whether new runs with quick evaluations get `trainerVersion` 9, which makes all their
   * evaluations cheaper.
   */
  evaluatesCheaply: boolean
  /** Whether new runs get `drawVersion` 6, which balances the groups of a Dirichlet partition. */
  balancesGroups: boolean
  /** Whether recipes that shorten the tests of local models turn on `splitLocalTests`. */
  splitsLocalTests: boolean
  /**
   * Whether these three rules hold: text data has a recipe; a `valueBits` below 32 turns
   * compression on; and recipes adapt to flags that override a partial configuration file.
   */
  recipesFollowChoices: boolean
  /** Whether starting from the pretrained backbone selects the linear-probe recipe. */
  backboneHasRecipe: boolean
  /**
   * Whether choosing an algorithm discards the algorithm hyperparameters of the recipe for tabular
   * data.
   */
  replacesTableAlgorithm: boolean
  /** Constraints that apply in addition to the current ones. */
  formerConstraints: readonly Constraint[]
  /** Whether a setting that this constraint would reset to its default keeps its value. */
  keepsUnusedSetting(constraint: Constraint): boolean
  /** Returns the sizes that this version set differently for the user's own images. */
  getFormerImageSettings(
    input: { data?: UserDataFacts; run: RunConfig; layerValues: SettingValues },
    workers: number,
  ): SettingValues
}
