/* Writes small Excel files by hand, with the parts and formats that the reader must tell apart. */

import { strToU8, zipSync } from 'fflate'

export function buildTestWorkbook(sheets: Record<string, string>, properties = ''): Uint8Array {
  const relation = (id: string, type: string, target: string) =>
    `<Relationship Id="${id}" Type="http://x/${type}" Target="${target}"/>`
  const names = Object.keys(sheets)
  const formats = [0, 14, 9, 164, 165, 20].map((id) => `<xf numFmtId="${id}"/>`).join('')
  const files = {
    '_rels/.rels': `<Relationships>${relation('a', 'officeDocument', 'xl/workbook.xml')}</Relationships>`,
    'xl/workbook.xml': `<workbook>${properties}${names.map((name, i) => `<sheet name="${name}" r:id="s${i}"/>`).join('')}</workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${names.map((_, i) => relation(`s${i}`, 'worksheet', `/xl/${i}.xml`)).join('')}
      ${relation('t', 'sharedStrings', 'texts.xml')}${relation('u', 'styles', 'styles.xml')}</Relationships>`,
    'xl/texts.xml':
      '<sst><si><r><t>R&amp;</t></r><r><t>D</t></r><rPh><t>sound</t></rPh></si></sst>',
    'xl/styles.xml': `<styleSheet><numFmt numFmtId="164" formatCode="dd\\.mm\\.yyyy"/><numFmt numFmtId="165" formatCode="[Red]0 &quot;days&quot;"/>
      <cellStyleXfs><xf numFmtId="14"/></cellStyleXfs><cellXfs>${formats}</cellXfs></styleSheet>`,
    ...Object.fromEntries(
      names.map((name, i) => [
        `xl/${i}.xml`,
        `<worksheet><sheetData>${sheets[name]}</sheetData></worksheet>`,
      ]),
    ),
  }
  return zipSync(
    Object.fromEntries(Object.entries(files).map(([path, xml]) => [path, strToU8(xml)])),
  )
}

/** A row with one letter in each cell. */
export const buildHeaderRow = (names: string) =>
  `<row>${[...names].map((name) => `<c t="inlineStr"><is><t>${name}</t></is></c>`).join('')}</row>`
