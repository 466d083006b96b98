/*
 * Registers the ONNX import and the ONNX and PEFT exports with the page. Their code is loaded on
 * first use.
 */

import { Button } from '@mantine/core'
import { DownloadIcon } from 'lucide-react'
import { ModelItem } from '../../../app/api/dashboard.ts'
import type { PageExtra } from '../../../app/api/lab.ts'
import { lazyExport, logErrors, useLab } from '../../../app/api/lab.ts'
import {
  getModality,
  isImported,
  isOnnxFile,
  readStrippedGraph,
  type TrainedModel,
  usesBackbone,
} from '../../../engine/index.ts'
import { hasAdapters } from '../export/adapters.ts'

const menuLabels = {
  peft: 'LoRA adapter for PEFT (.zip)',
  onnx: 'For onnxruntime (.onnx)',
  stateDict: 'For PyTorch: state_dict (.safetensors)',
}

const loadImporter = () => import('./imported-model.ts')
const saveOnnx = async (name: string, trainedModel: TrainedModel) =>
  (await import('./save.ts')).saveOnnx(name, trainedModel)
const savePeft = async (name: string, trainedModel: TrainedModel) =>
  (await import('./save.ts')).savePeft(name, trainedModel)
const saveStateDict = async (name: string, trainedModel: TrainedModel) =>
  (await import('./save.ts')).saveStateDict(name, trainedModel)
const findOnnxFile = (files: File[]) => files.find(({ name }) => isOnnxFile(name))

/** The form gets only the name of an imported model from the address, also when the user goes back. */
function watchLinkedModel(): void {
  const complete = (layers: unknown) => {
    if (readStrippedGraph(layers))
      logErrors(async () => (await loadImporter()).completeLinkedModel())
  }
  complete(useLab.getState().draft.layers)
  useLab.subscribe(({ draft }, previousState) => {
    if (draft.layers !== previousState.draft.layers) complete(draft.layers)
  })
}

export const modelsPage: PageExtra = {
  /**
   * Components that are inserted into named slots of the page. `whyNot.onnx` is the reason why
   * models of this kind of data have no ONNX export, or null.
   */
  parts: {
    importedModel: { Content: lazyExport(() => import('./ImportedModel.tsx'), 'ImportedModel') },
    modelExports: {
      Content: ({ config, model }) => (
        <>
          {isImported(config) && (
            <ModelItem model={model} save={saveStateDict}>
              {menuLabels.stateDict}
            </ModelItem>
          )}
          {hasAdapters(config) && (
            <ModelItem model={model} save={savePeft}>
              {menuLabels.peft}
            </ModelItem>
          )}
          {!getModality(config).whyNot.onnx && !usesBackbone(config) && (
            <ModelItem model={model} save={saveOnnx}>
              {menuLabels.onnx}
            </ModelItem>
          )}
        </>
      ),
    },
    modelButtons: {
      Content: ({ name, trained }) => (
        <Button
          variant="default"
          leftSection={<DownloadIcon />}
          onClick={() => void saveOnnx(name, trained)}
        >
          ONNX
        </Button>
      ),
      when: (_, { trained }) => !usesBackbone(trained),
    },
  },
  fileTypes: [
    {
      priority: 90,
      accepts: (files) => findOnnxFile(files) !== undefined,
      open: async (files) => (await loadImporter()).openOnnx(findOnnxFile(files) as File, files),
    },
  ],
  start: watchLinkedModel,
  beforeRun: (launch, tab) =>
    isImported(launch.config) && launch.kind !== 'continued'
      ? loadImporter().then(({ addImportedWeights }) => addImportedWeights(launch, tab))
      : undefined,
}
