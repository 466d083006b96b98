import { Menu } from '@mantine/core'
import { buildRunFileName, downloadFile } from '../../../../app/api/base.ts'
import { saveCsvTable } from '../../../../app/api/dashboard.ts'
import type { SweepMethod } from '../../figures/methods.ts'
import { findCommonTarget } from '../../table/columns.ts'
import { listTableCells } from '../../table/csv.ts'
import { formatPaperLatex, formatPaperMarkdown } from '../../table/text.ts'
import { resultTexts as texts } from './texts.ts'

interface Props {
  name: string
  methods: readonly SweepMethod[]
  /** the accuracy that the user has typed as the target, as a fraction */
  chosenTarget: number | null
}

/** Saves the table as `lab sweep table` writes it. */
export function SaveTableMenu({ name, methods, chosenTarget }: Props) {
  const target = chosenTarget ?? findCommonTarget(methods)
  const getFileName = () => buildRunFileName(name, Date.now())
  const save = (extension: string, text: string) =>
    downloadFile(`${getFileName()}.${extension}`, new Blob([text]))
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <button type="button" className="plain run-buttons">
          {texts.saveTable}
        </button>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item onClick={() => save('md', formatPaperMarkdown(methods, target))}>
          Markdown
        </Menu.Item>
        <Menu.Item onClick={() => saveCsvTable(getFileName(), listTableCells(methods, target))}>
          CSV
        </Menu.Item>
        <Menu.Item onClick={() => save('tex', formatPaperLatex(methods, target))}>LaTeX</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}
