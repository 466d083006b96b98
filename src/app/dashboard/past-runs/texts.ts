/** The texts of the menu that exports a run. */
export const exportTexts = {
  export: 'Export',
  figure: 'Figure (.svg)',
  safetensors: (owner?: string) =>
    `${owner ? `Personal model of ${owner}` : 'Model'} (.safetensors)`,
  everything: 'Everything (.zip)',
  more: 'More',
  noModel: 'The tabs that train have the model after the first evaluation, until they reload',
  workers: 'Results of every worker (.csv)',
  lines: 'JSON Lines (.jsonl)',
  spreadsheet: 'Table (.csv)',
  /** for people whose spreadsheet shows a table in a single column, or dates instead of numbers */
  csvDialect: 'Numbers in tables',
  csvDialects: { '0.5,1.5': '0.5, 1.5', '0,5;1,5': '0,5; 1,5', '0.5;1.5': '0.5; 1.5' },
  csv: 'CSV with settings in line 1 (.csv)',
  tensorBoard: 'TensorBoard (.zip)',
  trace: 'Timeline for Perfetto',
  svg: 'Charts as SVG',
  png: 'Charts as PNG',
  all: 'All charts',
  command: 'Copy as command',
  copied: 'Command copied',
  sweep: 'Copy as sweep',
  sweepCopied: 'Sweep copied',
  sweepHint: 'A .yaml file for “lab sweep”, with three seeds',
  empty: 'This run has no data to draw yet.',
} as const
