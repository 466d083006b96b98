import { Select, type SelectProps } from '@mantine/core'
import { useEffect, useState } from 'react'

/**
 * Mantine's Select, but its options are only rendered once it has the focus. They would be half of
 * the dashboard's elements.
 */
export function LazySelect({ comboboxProps, onFocus, ...props }: SelectProps) {
  const [wasFocused, setWasFocused] = useState(false)
  const [, setHasList] = useState(false)
  // The field tells screen readers which list it opens, and that it is open. It only learns of the
  // list, whose id comes in a second rendering, when it is rendered after it.
  useEffect(() => {
    if (!wasFocused) return
    const timer = setTimeout(() => setHasList(true))
    return () => clearTimeout(timer)
  }, [wasFocused])
  return (
    <Select
      {...props}
      comboboxProps={{ ...comboboxProps, keepMounted: wasFocused }}
      onFocus={(event) => {
        setWasFocused(true)
        onFocus?.(event)
      }}
    />
  )
}
