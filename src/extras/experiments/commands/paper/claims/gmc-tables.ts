import type { Claim, ClaimMap, WantedSettings } from '../claim.ts'
import { gmcFull, minutes, night } from '../claim.ts'

const methods = ['gmc', { id: 'dgc', masking: false }, { id: 'dgc', masking: true }]
const others = ['def-a', { id: 'cser', resetInterval: 50 }]
const iid = { partition: 'iid' }
const skewed = { partition: 'dirichlet' }
const gmc = { algorithm: 'gmc' }
const dgc = { algorithm: 'dgc', 'algorithm.masking': false }
const masked = { algorithm: 'dgc', 'algorithm.masking': true }

const ofMinutes = {
  ...minutes,
  batchSize: 4,
  steps: 700,
  schedule: 'cosine',
  alpha: 0.1,
  'compressor.ratio': 0.15,
}

const alphas = [100, 1, 0.1, 0.03]
/** shares of the entries that are sent */
const ratios = [0.15, 0.05, 0.015, 0.005]
const ofNight = {
  ...night,
  batchSize: 8,
  steps: 800,
  schedule: 'cosine',
}

const against = (name: string, title: string, rival: WantedSettings): ClaimMap => ({
  name,
  says: `GMC is ahead of ${title}`,
  rows: { title: 'share sent', values: ratios },
  columns: { title: 'alpha', values: alphas },
  at(ratio, alpha) {
    const place = { 'compressor.ratio': ratio, alpha }
    return { more: [{ ...gmc, ...place }], less: [{ ...rival, ...place }], from: 0 }
  },
})

/** Compression with top-k. The published numbers are for ResNet20 on CIFAR-10. */
export const gmcTables: Claim = {
  name: 'gmc-tables',
  paper: 'GMC, Tables 1 and 2',
  isReconstructed: true,
  says: 'Global momentum equals local momentum on IID data and is ahead of it on skewed data, where masking the momentum hurts',
  sweeps: {
    minutes: [
      {
        base: ofMinutes,
        axes: { partition: 'iid', algorithm: methods.slice(0, 2) },
        tune: { learningRate: [0.007, 0.02] },
      },
      {
        base: ofMinutes,
        axes: { partition: 'dirichlet', algorithm: methods },
        tune: { learningRate: [0.007, 0.02] },
      },
    ],
    night: [
      {
        base: ofNight,
        axes: {
          alpha: alphas,
          'compressor.ratio': ratios,
          algorithm: ['gmc', { id: 'dgc', masking: false }, 'def-a'],
        },
        tune: { learningRate: [0.007, 0.02] },
      },
    ],
    full: gmcFull([...methods, ...others]),
  },
  comparisons: [
    {
      says: 'GMC equals DGC without masking on IID data',
      more: [{ ...iid, ...gmc }],
      less: [{ ...iid, ...dgc }],
      from: -2,
      to: 2,
      published: { more: [92.3], less: [92.3], place: 'Table 1' },
    },
    {
      says: 'GMC equals DGC with masking on IID data',
      more: [{ ...iid, ...gmc }],
      less: [{ ...iid, ...masked }],
      from: -2,
      to: 2,
      published: { more: [92.3], less: [92.44], place: 'Table 1' },
    },
    {
      says: 'GMC is ahead of DGC without masking on skewed data',
      more: [{ ...skewed, ...gmc }],
      less: [{ ...skewed, ...dgc }],
      from: 0,
      published: { more: [86.51], less: [81.93], place: 'Table 2' },
    },
    {
      says: 'Masking hurts DGC on skewed data',
      more: [{ ...skewed, ...dgc }],
      less: [{ ...skewed, ...masked }],
      from: 0,
      published: { more: [81.93], less: [67.13], place: 'Table 2' },
    },
    {
      says: 'GMC is ahead of DEF-A on skewed data',
      more: [{ ...skewed, ...gmc }],
      less: [{ ...skewed, algorithm: 'def-a' }],
      from: 0,
      published: { more: [86.51], less: [82.15], place: 'Table 2' },
    },
    {
      says: 'GMC is ahead of CSER on skewed data',
      more: [{ ...skewed, ...gmc }],
      less: [{ ...skewed, algorithm: 'cser' }],
      from: 0,
      published: { more: [86.51], less: [78.65], place: 'Table 2' },
    },
  ],
  maps: [
    against('dgc', 'DGC without masking', dgc),
    against('def-a', 'DEF-A', { algorithm: 'def-a' }),
  ],
}
