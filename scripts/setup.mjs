// Programs may import this path, which releases have had.
export * from '../setup/index.mjs'
