/*
 * The list of all algorithms, and lookups in it. To add an algorithm, write its file and name it
 * here.
 */

import type { OptimizerConfig } from '../optimizers/index.ts'
import { centralized } from './centralized.ts'
import { chocoSgd } from './choco-sgd.ts'
import { cser } from './cser.ts'
import { dPsgd } from './d-psgd.ts'
import { dPsgdM } from './d-psgd-m.ts'
import { dSum } from './d-sum.ts'
import { d2 } from './d2.ts'
import { defA } from './def-a.ts'
import { dgc } from './dgc.ts'
import { diloco } from './diloco.ts'
import { dmsgd } from './dmsgd.ts'
import { dpa } from './dpa.ts'
import { dpa1g } from './dpa-1g.ts'
import { edm } from './edm.ts'
import { ef21Sgdm } from './ef21-sgdm.ts'
import { fedadagrad } from './fedadagrad.ts'
import { fedadam } from './fedadam.ts'
import { fedavg } from './fedavg.ts'
import { fedavgm } from './fedavgm.ts'
import { feddyn } from './feddyn.ts'
import { fednova } from './fednova.ts'
import { fedprox } from './fedprox.ts'
import { fedyogi } from './fedyogi.ts'
import { gmc } from './gmc.ts'
import { gmcLrResidual } from './gmc-lr-residual.ts'
import { gmcPlus } from './gmc-plus.ts'
import { gmcServerMomentum } from './gmc-server-momentum.ts'
import { gossipMsgd } from './gossip-msgd.ts'
import { gtDsgd } from './gt-dsgd.ts'
import { gtDsum } from './gt-dsum.ts'
import { gut } from './gut.ts'
import { kGt } from './k-gt.ts'
import { local } from './local.ts'
import { momentumTracking } from './momentum-tracking.ts'
import { motef } from './motef.ts'
import { dMuon, gtMuon } from './muon-presets.ts'
import { noloco } from './noloco.ts'
import { oldsgd } from './oldsgd.ts'
import { defineOwnRule, ownRule } from './own-rule.ts'
import { prSgdM } from './pr-sgd-m.ts'
import { qgDsgdm } from './qg-dsgdm.ts'
import { qgDsum } from './qg-dsum.ts'
import { qgGutm } from './qg-gutm.ts'
import { qgtDsum } from './qgt-dsum.ts'
import { relaySgd } from './relay-sgd.ts'
import { scaffold } from './scaffold.ts'
import { slowmo } from './slowmo.ts'
import { sparseLoco } from './sparse-loco.ts'
import type { AlgorithmDefinition } from './types.ts'

/**
 * Every algorithm of the lab. The run schema, the form, the flags and the docs are made from this
 * list.
 */
export const algorithms = [
  dSum,
  gtDsum,
  qgDsum,
  qgtDsum,
  gtMuon,
  dMuon,
  prSgdM,
  gossipMsgd,
  gmc,
  gmcPlus,
  gmcServerMomentum,
  gmcLrResidual,
  dmsgd,
  dgc,
  cser,
  defA,
  ef21Sgdm,
  dPsgd,
  dPsgdM,
  qgDsgdm,
  gtDsgd,
  momentumTracking,
  d2,
  edm,
  gut,
  qgGutm,
  dpa,
  dpa1g,
  kGt,
  oldsgd,
  slowmo,
  diloco,
  noloco,
  sparseLoco,
  chocoSgd,
  motef,
  relaySgd,
  fedavg,
  fedprox,
  fedavgm,
  fedadam,
  fedyogi,
  fedadagrad,
  fednova,
  scaffold,
  feddyn,
  local,
  centralized,
  ownRule,
] as const

export type AlgorithmId = (typeof algorithms)[number]['id']

/** An algorithm's id and its hyperparameters. */
export type AlgorithmConfig = { id: string } & Record<string, string | number | boolean>

/**
 * Finds an algorithm's definition by its id or by a run's `algorithm` setting. For a user's own
 * rule, the definition is derived from the rule's text.
 */
export function findAlgorithm(
  algorithm: string | AlgorithmConfig,
): AlgorithmDefinition | undefined {
  const { id, rule }: { id: string; rule?: unknown } =
    typeof algorithm === 'string' ? { id: algorithm } : algorithm
  const definition =
    id === ownRule.id && typeof rule === 'string'
      ? defineOwnRule(rule)
      : algorithms.find((algorithm) => algorithm.id === id)
  return definition as AlgorithmDefinition | undefined
}

/** Number of gradient steps between two rounds of communication. */
export function stepsPerRound({
  algorithm: { id, ...hyperparameters },
}: {
  algorithm: AlgorithmConfig
}): number {
  return findAlgorithm(id)?.stepsPerRound(hyperparameters as never) ?? 1
}

/**
 * Returns the optimizer of a run's steps: the algorithm's own if it has one, and otherwise the
 * run's.
 */
export const getEffectiveOptimizer = ({
  algorithm,
  optimizer,
}: {
  algorithm: AlgorithmConfig
  optimizer: OptimizerConfig
}): OptimizerConfig => findAlgorithm(algorithm)?.ownOptimizer?.(algorithm) ?? optimizer

/**
 * Returns whom the workers of a run exchange vectors with, such as their neighbors or everybody.
 */
export const findPartnerKind = ({
  algorithm,
}: {
  algorithm: AlgorithmConfig
}): AlgorithmDefinition['partners'] => findAlgorithm(algorithm)?.partners ?? 'neighbors'

/** Returns the id of the algorithm whose tuned hyperparameters a run gets from recipes. */
export const getTunedAlgorithmId = ({ algorithm }: { algorithm: AlgorithmConfig }): string =>
  findAlgorithm(algorithm)?.tunedLike ?? algorithm.id
