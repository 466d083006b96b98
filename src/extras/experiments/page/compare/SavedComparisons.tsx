import { NativeSelect } from '@mantine/core'
import { formatDateTime } from '../../../../app/api/base.ts'
import { logErrors, useItemList } from '../../../../app/api/lab.ts'
import { savedComparisons } from './saved.ts'
import { openSavedComparison } from './store.ts'
import { comparisonTexts as texts } from './texts.ts'

/** Opens a comparison that any tab of this browser has started or opened. */
export function SavedComparisons() {
  const records = useItemList(savedComparisons)
  if (records.length === 0) return null
  return (
    <NativeSelect
      label={texts.saved}
      maw={480}
      value=""
      data={[
        { value: '', label: texts.chooseSaved },
        ...records.map(({ key, name, savedAtMs }) => ({
          value: key,
          label: `${name} (${formatDateTime(savedAtMs)})`,
        })),
      ]}
      onChange={({ currentTarget: { value: key } }) => logErrors(() => openSavedComparison(key))}
    />
  )
}
