import './figure.css'
import { Button, type ButtonProps, Group, NativeSelect, SimpleGrid } from '@mantine/core'
import { DownloadIcon, ImageIcon } from 'lucide-react'
import { useState } from 'react'
import { adaptAxisNames, buildRunFileName, downloadFile } from '../../../../app/api/base.ts'
import { CopyButton, Dialog } from '../../../../app/api/widgets.ts'
import { getErrorMessage } from '../../../../engine/index.ts'
import { renderSvg } from '../../figures/drawing.ts'
import { drawFigure, figureWidths, MAX_FIGURE_LINES } from '../../figures/figure.ts'
import { loadFont, toPrintableText } from '../../figures/font.ts'
import {
  buildMethodFigure,
  type FigureAxisName,
  figureAxes,
  getCommonProgressUnit,
  type Method,
} from '../../figures/methods.ts'
import { renderPdf } from '../../figures/pdf.ts'

/** Texts about figures for papers. */
const texts = {
  open: 'Figure…',
  title: 'Figure for a paper',
  noResults: 'There are no results to draw yet.',
  axis: 'Horizontal axis',
  axes: {
    steps: 'Steps',
    epochs: 'Epochs',
    megabytes: 'Upload',
    seconds: 'Seconds',
  } satisfies Record<FigureAxisName, string>,
  width: 'Width',
  widths: { column: 'One column, 3.25 in', page: 'Two columns, 6.75 in' } satisfies Record<
    keyof typeof figureWidths,
    string
  >,
  onlyFirstLines: (drawnCount: number, totalCount: number) =>
    `The first ${drawnCount} of ${totalCount} lines, because more could not be told apart.`,
  missingGlyphs:
    'The PDF has a question mark for each letter that its font lacks. The SVG has them all.',
  caption: 'Caption',
  copy: 'Copy caption',
  copied: 'Copied',
  failed: (reason: string) => `The PDF could not be written: ${reason}`,
} as const

interface Props {
  /** for the names of the files */
  name: string
  /** Returns what to draw, a line for each algorithm. It is called when the button is pressed. */
  getMethods(): readonly Method[]
  /** the button's size, if it differs from the theme's */
  size?: ButtonProps['size']
}

/** A button that shows a figure for a paper, with its caption, and saves it as SVG or PDF. */
export function FigureButton({ name, getMethods, size }: Props) {
  const [opened, setOpened] = useState(false)
  const [methods, setMethods] = useState<readonly Method[]>([])
  const open = () => {
    setMethods(getMethods().filter(({ runs }) => runs.some(({ curve }) => curve.length > 0)))
    setOpened(true)
  }
  return (
    <>
      <Button size={size} variant="default" leftSection={<ImageIcon size={14} />} onClick={open}>
        {texts.open}
      </Button>
      <Dialog
        opened={opened}
        onClose={() => setOpened(false)}
        title={texts.title}
        size="lg"
        centered
      >
        {methods.length === 0 ? (
          <p className="empty">{texts.noResults}</p>
        ) : (
          <Figure name={name} methods={methods} />
        )}
      </Dialog>
    </>
  )
}

type Width = keyof typeof figureWidths

function Figure({ name, methods }: { name: string; methods: readonly Method[] }) {
  const [axis, setAxis] = useState<FigureAxisName>('steps')
  const [width, setWidth] = useState<Width>('column')
  const [problem, setProblem] = useState<string | null>(null)
  const drawnMethods = methods.slice(0, MAX_FIGURE_LINES)
  const axisLabels = adaptAxisNames(texts.axes, getCommonProgressUnit(drawnMethods))
  const { figure, caption, note } = buildMethodFigure(drawnMethods, axis)
  const drawing = drawFigure(figure, figureWidths[width])
  const svg = renderSvg(drawing)
  const save = (extension: string, content: BlobPart, type: string) =>
    downloadFile(
      `${buildRunFileName(name, Date.now())}.${extension}`,
      new Blob([content], { type }),
    )
  const savePdf = async () => {
    setProblem(null)
    try {
      save('pdf', renderPdf(drawing, await loadFont()), 'application/pdf')
    } catch (error) {
      setProblem(texts.failed(getErrorMessage(error)))
    }
  }
  return (
    <>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing={10}>
        <NativeSelect
          label={texts.axis}
          data={(Object.keys(figureAxes) as FigureAxisName[]).map((value) => ({
            value,
            label: axisLabels[value],
          }))}
          value={axis}
          onChange={({ currentTarget }) => setAxis(currentTarget.value as FigureAxisName)}
        />
        <NativeSelect
          label={texts.width}
          data={(Object.keys(figureWidths) as Width[]).map((value) => ({
            value,
            label: texts.widths[value],
          }))}
          value={width}
          onChange={({ currentTarget }) => setWidth(currentTarget.value as Width)}
        />
      </SimpleGrid>
      <img
        className="figure-preview"
        src={`data:image/svg+xml,${encodeURIComponent(svg)}`}
        alt={caption}
        data-width={width}
      />
      <p>{caption}</p>
      {note && <p className="dim small">{note}</p>}
      {drawnMethods.length < methods.length && (
        <p className="dim small">{texts.onlyFirstLines(drawnMethods.length, methods.length)}</p>
      )}
      {drawnMethods.some(
        (method) => toPrintableText(method.name).includes('?') && !method.name.includes('?'),
      ) && <p className="dim small">{texts.missingGlyphs}</p>}
      {problem && (
        <p className="problem" role="alert">
          {problem}
        </p>
      )}
      <Group gap={8} mt="md" justify="flex-end">
        <CopyButton value={caption}>
          {({ copied, copy }) => (
            <Button variant="subtle" onClick={copy}>
              {copied ? texts.copied : texts.copy}
            </Button>
          )}
        </CopyButton>
        <Button
          variant="default"
          leftSection={<DownloadIcon size={14} />}
          onClick={() => save('svg', svg, 'image/svg+xml')}
        >
          SVG
        </Button>
        <Button leftSection={<DownloadIcon size={14} />} onClick={() => void savePdf()}>
          PDF
        </Button>
      </Group>
    </>
  )
}
