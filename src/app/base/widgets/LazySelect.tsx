import { Select, type SelectProps } from '@mantine/core'
import { useEffect, useState } from 'react'

/**
 * Mantine's Select, but its options are only rendered once it has the focus. They would be half of
 * the dashboard's elements.
 */
export function LazySelect({ comboboxProps, onFocus, ...props }: SelectProps) {
  const [wasFocused, setWasFocused] = useState(false)
  const [, setHasList] = useState(false)
  // Forces one more render. The input tells screen readers which list it controls and that the list
  // is open, but the list gets its id only in a second render, so the input must render after that.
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
