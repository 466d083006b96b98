/* What differential privacy asks of a run on the user's own data, besides noisy gradients. */

import { getDataTraits } from '../modalities/data-traits.ts'
import type { DataChoice } from '../modalities/modality.ts'
import { findDifferentialPrivacy, type PrivacySettings } from './privacy.ts'

type DataProtection = DataChoice & PrivacySettings

/**
 * Whether own data has differential privacy. Epsilon covers only the noisy gradients, so nothing
 * else that is computed from the examples may leave their tab or enter the model file.
 */
export const hasDpOnOwnData = (config: DataProtection): boolean =>
  findDifferentialPrivacy(config) !== null && getDataTraits(config).isPrivate

/** Whether a worker keeps to itself how many of its examples each class has. */
export const hidesClassCounts = (config: DataProtection): boolean =>
  config.privacy.id !== 'none' && getDataTraits(config).isPrivate
