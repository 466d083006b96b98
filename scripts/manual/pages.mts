/* Which pages the served manual has, and at which addresses. Paths are relative to the project. */

import { readFileSync } from 'node:fs'
import path from 'node:path'
import Slugger from 'github-slugger'
import { globSync } from 'tinyglobby'
import type { ManualHeading } from '../../src/app/base/site.ts'

export const pages = () => globSync(['*.md', 'docs/**/*.md', 'records/README.md']).sort()

export const asIndex = (page: string) => page.replace(/README\.md$/, 'index.md')

/** Pages that earlier releases served, and where their text is now; both below `docs`. */
export const movedPages = {
  comparing: 'benchmarks#compared-with-other-tools',
  'few-bytes': 'cifar10#few-bytes',
  'label-skew': 'cifar10#label-skew',
  records: 'cifar10#leaderboard',
  'guides/assignments': 'guides/teaching#assignments',
  'guides/cross-device': 'reference/partitions#cross-device-federated-learning',
  'guides/headless-workers': 'guides/hosting#headless-workers-on-servers',
  'guides/lora': 'guides/resnet-vit#federated-lora-on-a-pretrained-vit',
  'internals/gpu-tests': 'internals/extending#testing-without-a-gpu',
  'internals/room': 'internals/decisions#the-room-protocol',
  'reference/data-sets': 'reference/models#data-sets',
  'reference/glossary': 'concepts#glossary',
  'reference/recipes': 'reference/settings#named-recipes',
  'reference/support': 'reference/settings#what-works-together',
  'reference/webgpu': 'reference/backends#webgpu',
}

/** Sections of earlier releases that have left a page which still exists. */
export const movedSections: Record<string, Record<string, string>> = {
  benchmarks: {
    'testing-without-a-gpu': 'internals/extending#testing-without-a-gpu',
    features: 'reference/flower#features',
    'the-main-job-in-tabs': 'benchmarks#the-cifar-10-run-in-tabs',
  },
  cifar10: {
    'the-main-job': 'cifar10#the-cifar-10-run',
    'short-runs-and-the-demo': 'cifar10#the-papers-algorithms',
    'other-seeds-and-numbers-of-workers': 'cifar10#short-runs-with-other-seeds',
  },
  'guides/dashboard': { 'the-main-job': 'guides/dashboard#the-start-page' },
  'guides/own-images': { 'the-model': 'guides/resnet-vit#use-the-trained-model' },
  'guides/pytorch': {
    speed: 'benchmarks#imported-models',
    'the-witness': 'guides/pytorch#reference-gradients',
    'a-built-in-model-in-pytorch': 'guides/resnet-vit#use-the-trained-model',
  },
  'internals/architecture': { 'decisions-worth-knowing': 'internals/decisions#reproducibility' },
  'reference/communication': { 'batchnorm-calibration': 'guides/resnet-vit#batchnorm-calibration' },
  'reference/backends': { 'laptops-with-two-gpus': 'guides/gpu#laptops-with-two-gpus' },
  'reference/settings': { reasons: 'reference/settings#what-works-together' },
  'reference/files': { 'the-trainers-version': 'reference/compatibility#the-trainers-version' },
  results: {
    'appendix-all-runs-of-lab-paper': 'results/report#all-runs-of-lab-paper',
    benchmarks: 'results/report#benchmarks',
    'claims-of-the-papers': 'results/report#claims-of-the-papers',
  },
}

/** A place of these two lists, as a link from a served page. */
export const hrefOf = (from: string, to: string) =>
  path.posix.relative(path.posix.dirname(from), to.replace('#', '.html#'))

export const proseOf = (page: string) => readFileSync(page, 'utf8').replaceAll(/^```.*?^```/gms, '')

/** With the anchors that GitHub gives them, so that one link works there and here. */
export function headingsOf(page: string) {
  const slugger = new Slugger()
  return [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, text]) => ({
    text: text.replaceAll('`', ''),
    id: slugger.slug(text),
  }))
}

/** For the search of the lab itself. */
export const allHeadings = (): ManualHeading[] =>
  pages()
    .filter((page) => page.startsWith('docs/'))
    .flatMap((page) =>
      headingsOf(page).map(({ text, id }, i, [first]) => ({
        title: i === 0 ? text : `${first.text}: ${text}`,
        href: `manual/${asIndex(page).replace(/md$/, 'html')}#${id}`,
      })),
    )

/**
 * The side navigation is the manual's index: a group for each heading, and an entry for each row of
 * its table.
 */
export const sidebar = () =>
  proseOf('docs/README.md')
    .split(/^## /m)
    .slice(1)
    .map((part) => ({
      text: part.split('\n')[0].trim(),
      items: [...part.matchAll(/^\| \[(.+?)\]\((.+?)\)/gm)].map(([, text, page]) => ({
        text,
        link: `/docs/${page}`,
      })),
    }))
