import { Command } from 'commander'
import { createNumberParser } from '../../../cli/flags/flag-values.ts'
import { readTrainedModelFile } from '../../../cli/system/read-files.ts'
import { continueText, DEFAULT_TEMPERATURE } from '../text/continue-text.ts'

interface WriteOptions {
  length: number
  temperature: number
  seed: number
}

/** `lab write model.safetensors "My fellow citizens"`: continues a text with a trained model. */
export function createWriteCommand(): Command {
  return new Command('write')
    .description('Continue a text with the model that a run has left')
    .argument('<file>', 'model.safetensors of a run that learned from text')
    .argument('[beginning]', 'how the text begins')
    .option(
      '--length <number>',
      'how many characters to write',
      createNumberParser('--length', { integer: true, min: 1, max: 1_000_000 }),
      500,
    )
    .option(
      '--temperature <number>',
      'at 0 the likeliest character follows, above 1 it gets wild',
      createNumberParser('--temperature', { min: 0, max: 10 }),
      DEFAULT_TEMPERATURE,
    )
    .option(
      '--seed <number>',
      'another seed gives another text',
      createNumberParser('--seed', { integer: true, min: 0 }),
      0,
    )
    .action(async (file: string, prompt = '', { length, ...options }: WriteOptions) => {
      const trainedModel = await readTrainedModelFile(file)
      process.stdout.write(prompt)
      let writtenCount = 0
      for await (const character of continueText(trainedModel, prompt, options)) {
        process.stdout.write(character)
        if (++writtenCount === length) break
      }
      process.stdout.write('\n')
    })
}
