/*
 * The texts of the view that shows the equations of an algorithm, and of the editor for the user's
 * own update rule.
 */

import { getDataNouns, getTask, type RunConfig, scores } from '../../../engine/index.ts'
import { formatCount } from '../../base/format.ts'

export const updateRuleTexts = {
  title: 'Update rule',
  help: 'What each worker i does. Marked lines use what other workers send, which costs bytes. All other lines run on the worker alone.',
  reconstructed: (source: string) =>
    `The paper’s formulas were not available, so these are reconstructed from ${source}.`,
  invalid: 'Some settings are not valid yet. The equations appear once they are.',
  thisRun: 'of this run',
  sourceChoice: 'Which equations to show',
  thisRunOption: (algorithmTitle: string) => `This run: ${algorithmTitle}`,
  nextRunOption: (algorithmTitle: string) => `Next run: ${algorithmTitle}`,
  notation: 'Show letters or numbers in the equations',
  letters: 'Letters',
  numbers: 'Numbers',
  everyStep: 'At every gradient step',
  everyRound: (steps: number) =>
    steps === 1 ? 'Then, after every step' : `Then, after every ${formatCount(steps)} steps`,
  endOfRound: 'Then, at the end of a round',
  change: 'Change this rule',
  ownRule: 'Your own rule',
  ownRuleHelp:
    'What each worker does, line by line. x is its model, g its gradient, eta the learning rate. Every other vector begins at zero.',
  eachWorker: 'What each worker does',
  ruleName: 'Name in legends',
  notationHelp:
    'mix(x) gossips with neighbors, average(x) with all, compress(v) is what the compressor keeps. x_before, x_start, v_mean: a step ago, at the start of the round, the round’s mean.',
  problem: (line: number, message: string) => `Line ${line}: ${message}`,
  ruleConstant: (line: number) => `Set in line ${line} of your rule`,
  trial: 'Distance to the best model',
  trialHelp:
    'Six workers whose optima differ, on a problem with six numbers that is computed at once. A rule that stays away from the optimum is pulled apart by differing data. The dashed line is the algorithm that you began with.',
  trialEmpty: 'The curve appears once the rule has no mistakes.',
  sends: 'exchanges',
  sent: 'Sent:',
  sentCompressed: ' Only compressed changes travel.',
  sentByClients: 'What each client has learned, once in a round.',
  symbols: 'Symbols',
  symbolsHelp:
    'What the letters stand for, and their values in this run. The learning rate changes with its schedule.',
  initialLearningRate: (schedule: string) => `Learning rate at the start (${schedule} schedule)`,
  currentLearningRate: (schedule: string) =>
    `Learning rate at the last step (${schedule} schedule)`,
  weightDecay: 'Weight decay: L2 regularization, added to every gradient',
  decoupledDecay: 'Weight decay: how much each step shrinks the model, times the learning rate',
  workers: 'Number of workers',
  clients: 'Number of clients in a round',
  clientSteps: 'Number of steps that the client takes in a round',
  loss: (config: RunConfig, participant: string) =>
    `${scores[getTask(config)].loss} on a mini-batch of ${formatCount(config.batchSize)} ${getDataNouns(config.dataset).examples} from ${participant} i’s own shard`,
  mixing: (topology: string) =>
    `Weight of worker j’s vector at worker i in gossip; 0 unless they are neighbors (${topology})`,
  compressor: (
    name: string,
    share: string | null,
    { valueBits, compressUpdates, compressDownlink }: RunConfig,
  ) =>
    [
      compressUpdates
        ? `Each exchange above sends only the change v of a vector, compressed: ${name}`
        : `What is sent of a vector v: ${name}`,
      share && `${share} of its entries`,
      valueBits < 32 && `${valueBits}-bit values`,
      compressDownlink && 'also from the server back',
    ]
      .filter(Boolean)
      .join(', '),
} as const
