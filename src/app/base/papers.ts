/* The three papers that the lab implements. The page “Papers” and the manual show what we measured. */

export interface Paper {
  /** how the field abbreviates it */
  name: string
  title: string
  authors: string
  arxiv: string
  claim: string
  /** the ids of its algorithms, which are also the names of their source files */
  algorithms: readonly string[]
  /** the arguments of the command `lab paper` that repeat our experiments on this paper */
  experiments: readonly string[]
  /** the scene of the playground (an interactive page with 2D losses) that shows its mechanism */
  scene: string
  /** further words by which people search for it */
  keywords: string
}

export const papers = {
  'pr-sgd': {
    name: 'PR-SGD-Momentum',
    title:
      'On the Linear Speedup Analysis of Communication Efficient Momentum SGD for Distributed Non-Convex Optimization',
    authors: 'Yu, Jin and Yang (2019)',
    arxiv: '1905.03817',
    claim:
      'Momentum SGD has a linear speedup: N workers need about an N-th of the steps of one, even if they average only every few steps, or only gossip.',
    algorithms: ['pr-sgd-m', 'gossip-msgd'],
    experiments: ['pr-sgd'],
    scene: 'momentum',
    keywords: 'parallel restarted local SGD',
  },
  ump: {
    name: 'UMP',
    title:
      'A Unified Momentum-based Paradigm of Decentralized SGD for Non-Convex Models and Heterogeneous Data',
    authors: 'Du, Cheng and Ni (2024)',
    arxiv: '2303.00179',
    claim:
      'On non-IID data, gradient tracking makes decentralized momentum SGD more accurate, so GT-DSUM beats D-SUM.',
    algorithms: ['d-sum', 'gt-dsum'],
    experiments: ['ump'],
    scene: 'tracking',
    keywords: 'label skew',
  },
  gmc: {
    name: 'GMC',
    title: 'Global Momentum Compression for Sparse Communication in Distributed Learning',
    authors: 'Shi, Zhao, Xie, Gao and Li (2019)',
    arxiv: '1905.12948',
    claim:
      'With sparse communication, global momentum is more accurate than the local momentum of DGC, above all on non-IID data.',
    algorithms: ['gmc', 'gmc-plus'],
    experiments: ['gmc-tables', 'gmc-resnet20'],
    scene: 'compression',
    keywords: 'GMC+ top-k sparsification error feedback',
  },
} as const satisfies Record<string, Paper>

export type PaperId = keyof typeof papers
export const paperIds = Object.keys(papers) as PaperId[]

export const findPaperOfAlgorithm = (algorithm: string): PaperId | undefined =>
  paperIds.find((id) =>
    papers[id].algorithms.some((paperAlgorithm) => paperAlgorithm === algorithm),
  )
