import { embeddingLine, imagesToEmbed, MAX_EMBEDDING_THREADS } from '../../../cluster/index.ts'
import { asSentence, modalityOf, userDataOf } from '../../../engine/index.ts'
import { checkDraft, recipeIn, withRecipe } from '../../../form/index.ts'
import { Choice } from '../../base/widgets/Choice.tsx'
import { HelpMark } from '../../base/widgets/HelpMark.tsx'
import { setDraft } from '../../lab/page-actions.ts'
import { runTexts } from '../../lab/run/texts.ts'
import { useLab } from '../../lab/store.ts'

const words = runTexts.recipe

/** Sets the network and how it is trained with one click. Once one of these settings has been changed, no recipe is marked. */
export function RecipeChoice() {
  const draft = useLab((state) => state.draft)
  if (modalityOf(draft).whyNot.backbone) return null
  return (
    <>
      <div className="field wide row">
        <Choice
          label={words.label}
          options={words.options}
          value={recipeIn(draft)}
          onChange={(name) => setDraft(withRecipe(useLab.getState().draft, name))}
        />
        <HelpMark label={words.label} help={words.help} />
      </div>
      <EmbeddingTime />
    </>
  )
}

/** Says before the start how long the backbone will take. Own pictures have their rows already. */
function EmbeddingTime() {
  const draft = useLab((state) => state.draft)
  const cores = useLab((state) => Math.min(state.cores, MAX_EMBEDDING_THREADS))
  const config = modalityOf(draft).needsBackbone ? checkDraft(draft).config : null
  if (!config || userDataOf(config)) return null
  return <p className="wide small dim">{asSentence(embeddingLine(imagesToEmbed(config), cores))}</p>
}
