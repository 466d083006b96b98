import type { Claim } from './claim.ts'
import { fedavgCifar10, femnist, mnistLogistic, pflCifar10 } from './claims/cross-device.ts'
import { gmcBlocks } from './claims/gmc-blocks.ts'
import { gmcResnet20 } from './claims/gmc-resnet20.ts'
import { gmcTable2 } from './claims/gmc-table-2.ts'
import { gmcTables } from './claims/gmc-tables.ts'
import { gmcVariants } from './claims/gmc-variants.ts'
import { gossipUnderSkew } from './claims/gossip-under-skew.ts'
import { mainModels } from './claims/main-models.ts'
import { niidBench } from './claims/niid-bench.ts'
import { prSgd } from './claims/pr-sgd.ts'
import { serverSteps } from './claims/server-steps.ts'
import { ump } from './claims/ump.ts'

/** Claims of papers that runs can test, and benchmarks that the field cites. */
export const claims: readonly Claim[] = [
  gmcTables,
  gmcResnet20,
  gmcTable2,
  gmcBlocks,
  gmcVariants,
  prSgd,
  ump,
  mainModels,
  serverSteps,
  gossipUnderSkew,
  niidBench,
  mnistLogistic,
  femnist,
  pflCifar10,
  fedavgCifar10,
]
