/*
 * Recipes are applied in stages. A stage looks at the run as far as it is decided, and returns
 * further layers of settings (../layers.ts). index.ts lists the stages in their order.
 */

import type { RunConfig } from '../fields/index.ts'
import type { SettingsLayer } from '../layers.ts'
import type { SettingValues } from '../paths.ts'
import type { ResolveContext } from '../types.ts'

export interface StageInput extends ResolveContext {
  /** The configuration that results from the layers so far. */
  run: RunConfig
  /** The values that the layers so far have set, without the schema's defaults. */
  layerValues: SettingValues
  /** Returns the configuration that the earlier stages alone would give, without the user's values. */
  getSuggestedConfig(): RunConfig
}

/** Falsy entries are skipped, so that a stage can write `condition && layer`. */
export type StageLayers = (SettingsLayer | false | null | undefined)[]

export type RecipeStage = (input: StageInput) => StageLayers
