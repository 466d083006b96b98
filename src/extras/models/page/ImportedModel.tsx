import { TextInput } from '@mantine/core'
import { setField } from '../../../app/api/lab.ts'
import { HelpMark, LazySelect } from '../../../app/api/widgets.ts'
import { normalizations, readLayerGraph } from '../../../engine/index.ts'
import { useOpenedModel } from './imported-model.ts'
import { importTexts } from './texts.ts'

/**
 * Shows the file and the input normalization of an imported model in the settings form, in place of
 * its layer graph, which cannot be edited by hand.
 * @param layers the layer graph as JSON
 */
export function ImportedModel({ layers }: { layers: string }) {
  const { label, help, names } = importTexts.normalization
  const { file, normalization } = readLayerGraph(layers)
  const { parsedModel } = useOpenedModel()
  const normalizationJson = JSON.stringify(normalization)
  const options = Object.entries(normalizations).map(([name, preset]) => ({
    value: JSON.stringify(preset),
    label: names[name],
  }))
  if (normalization !== 'dataset' && !options.some((option) => option.value === normalizationJson))
    options.push({ value: normalizationJson, label: `${normalization.mean}/${normalization.std}` })
  return (
    <>
      <TextInput
        className="field wide"
        name="layers"
        label={importTexts.file}
        readOnly
        value={file}
      />
      {parsedModel?.graph.file === file && (
        <p className="wide small dim">{parsedModel.notes.join(' ')}</p>
      )}
      <div className="field wide">
        <HelpMark label={label} help={help} />
        <LazySelect
          name="normalization"
          label={label}
          value={normalizationJson}
          data={options}
          onChange={(selectedValue) =>
            selectedValue &&
            setField(
              'layers',
              JSON.stringify({ ...JSON.parse(layers), normalization: JSON.parse(selectedValue) }),
            )
          }
        />
      </div>
    </>
  )
}
