import { type ComponentType, lazy, type ReactNode, Suspense } from 'react'
import { useShallow } from 'zustand/react/shallow'
import type { ExtraPart, SlotProps } from './extras.ts'
import { useLab } from './store.ts'

/** Draws what extras have for this slot. `children` stand there if they have nothing. */
export function Slot<Name extends keyof SlotProps>({
  name,
  given,
  children,
}: {
  name: Name
  given?: SlotProps[Name]
  children?: ReactNode
}) {
  const props = (given ?? {}) as SlotProps[Name]
  const contents = useLab(
    useShallow((state) =>
      state.extras.map(({ parts }) => {
        const part = parts?.[name] as ExtraPart<SlotProps[Name]> | undefined
        return part && (part.when?.(state, props) ?? true) ? part.Content : null
      }),
    ),
  )
  if (contents.every((Content) => Content === null)) return children
  // Each extra keeps its index in the list.
  return [...contents.entries()].map(([extra, Content]) => (
    <Suspense key={extra}>{Content && <Content {...props} />}</Suspense>
  ))
}

/** Like React's `lazy`, for a component that its module exports under a name. */
export function lazyExport<Module, Name extends keyof Module>(
  load: () => Promise<Module>,
  name: Name,
): Module[Name] {
  return lazy(async () => ({ default: (await load())[name] as ComponentType })) as Module[Name]
}
