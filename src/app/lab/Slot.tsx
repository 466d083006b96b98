import { type ComponentType, lazy, type ReactNode, Suspense } from 'react'
import { useShallow } from 'zustand/react/shallow'
import type { ExtraPart, SlotProps } from './extras.ts'
import { useLab } from './store.ts'

/**
 * A named place in the UI that extras (optional features, see extras.ts) can fill. Renders their
 * components for this slot, or `children` if no extra has one.
 */
export function Slot<Name extends keyof SlotProps>({
  name,
  slotProps,
  children,
}: {
  name: Name
  slotProps?: SlotProps[Name]
  children?: ReactNode
}) {
  const props = (slotProps ?? {}) as SlotProps[Name]
  const contents = useLab(
    useShallow((state) =>
      state.extras.map(({ parts }) => {
        const part = parts?.[name] as ExtraPart<SlotProps[Name]> | undefined
        return part && (part.when?.(state, props) ?? true) ? part.Content : null
      }),
    ),
  )
  if (contents.every((Content) => Content === null)) return children
  // The index of an extra is stable, so it can be the key.
  return [...contents.entries()].map(([extraIndex, Content]) => (
    <Suspense key={extraIndex}>{Content && <Content {...props} />}</Suspense>
  ))
}

/** Like React's `lazy`, for a component that its module exports under a name. */
export function lazyExport<Module, Name extends keyof Module>(
  load: () => Promise<Module>,
  name: Name,
): Module[Name] {
  return lazy(async () => ({ default: (await load())[name] as ComponentType })) as Module[Name]
}
