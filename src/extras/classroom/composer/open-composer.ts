import { TabMemory } from '../../../app/api/base.ts'
import { useLab } from '../../../app/api/lab.ts'
import { openComposer } from '../page-actions.ts'

const isComposerOpen = new TabMemory<boolean>('composing')

export function keepComposerOpenAcrossReloads(): void {
  if (isComposerOpen.get()) openComposer()
  useLab.subscribe(({ composing }, previousState) => {
    if (composing !== previousState.composing) isComposerOpen.set(composing)
  })
}
