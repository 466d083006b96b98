import { TextInput } from '@mantine/core'
import { setField } from '../../../app/api/lab.ts'
import { HelpMark, LazySelect } from '../../../app/api/widgets.ts'
import { normalizations, readLayerGraph } from '../../../engine/index.ts'
import { useOpenedModel } from './imported-model.ts'
import { importTexts } from './texts.ts'

/** Stands in the form for the graph of an imported model, which is nothing to type in. */
export function ImportedModel({ layers }: { layers: string }) {
  const { label, help, names } = importTexts.normalization
  const { file, normalization } = readLayerGraph(layers)
  const { read } = useOpenedModel()
  const value = JSON.stringify(normalization)
  const data = Object.entries(normalizations).map(([name, one]) => ({
    value: JSON.stringify(one),
    label: names[name],
  }))
  if (normalization !== 'dataset' && !data.some((one) => one.value === value))
    data.push({ value, label: `${normalization.mean}/${normalization.std}` })
  return (
    <>
      <TextInput
        className="field wide"
        name="layers"
        label={importTexts.file}
        readOnly
        value={file}
      />
      {read?.graph.file === file && <p className="wide small dim">{read.notes.join(' ')}</p>}
      <div className="field wide">
        <HelpMark label={label} help={help} />
        <LazySelect
          name="normalization"
          label={label}
          value={value}
          data={data}
          onChange={(chosen) =>
            chosen &&
            setField(
              'layers',
              JSON.stringify({ ...JSON.parse(layers), normalization: JSON.parse(chosen) }),
            )
          }
        />
      </div>
    </>
  )
}
