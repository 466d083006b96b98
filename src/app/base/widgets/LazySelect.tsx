import { Select, type SelectProps } from '@mantine/core'
import { useEffect, useState } from 'react'

/**
 * Mantine's Select, but its options are rendered only after it has first had the focus. Otherwise,
 * options would make up half of the dashboard's elements.
 */
export function LazySelect({ comboboxProps, onFocus, ...props }: SelectProps) {
  const [wasFocused, setWasFocused] = useState(false)
  const [, forceRender] = useState(false)
  // Forces one more render after the first focus. The input's ARIA attributes refer to the list's
  // id, which exists only after the list has been rendered.
  useEffect(() => {
    if (!wasFocused) return
    const timer = setTimeout(() => forceRender(true))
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
