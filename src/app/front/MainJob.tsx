/* The first screen's door to what the lab is for: a named recipe on CIFAR-10, in the tabs that are open. */

import { Button, Group, Progress } from '@mantine/core'
import { FolderPlusIcon, PlayIcon } from 'lucide-react'
import { useEffect, useMemo, useState } from 'react'
import { backbone } from '../../engine/index.ts'
import { lengthsOf, plannedIn, type RunLength, withLength } from '../../library/index.ts'
import { isActive } from '../base/state.ts'
import { Choice } from '../base/widgets/Choice.tsx'
import { RecordingButton } from '../dashboard/pull/RecordingButton.tsx'
import { WorkerName } from '../dashboard/room/WorkerName.tsx'
import { useActions } from '../lab/actions.ts'
import { hasCifar } from '../lab/lessons/edition.ts'
import { showChartsFor } from '../lab/page-actions.ts'
import { canReachOthers } from '../lab/room/room-on-screen.ts'
import { swarmTexts } from '../lab/room/texts.ts'
import { checkRun } from '../lab/run/check-run.ts'
import { isRace } from '../lab/run/race.ts'
import { roughly, runTexts } from '../lab/run/texts.ts'
import { useEstimate } from '../lab/run/use-estimate.ts'
import { useLab } from '../lab/store.ts'
import { writeUrl } from '../lab/url-state.ts'
import { freeTabs } from '../record/cluster-view.ts'
import { mainJobTexts as words } from './texts.ts'

export function MainJob() {
  const actions = useActions()
  const [recipe, setRecipe] = useState<keyof typeof words.models>('cifar10-resnet20')
  const [length, setLength] = useState<RunLength>('short')
  const [isWanted, setIsWanted] = useState(false)
  const room = useLab((state) => state.room)
  const datasets = useLab((state) => state.datasets)
  const onCifar = useLab(hasCifar) || datasets.cifar10?.state === 'preparing'
  const isTraining = useLab(({ run }) => isActive(run) && !isRace(run.config))
  const weights = recipe === 'cifar10-lora' ? datasets[backbone.folder] : undefined
  const preparing = [datasets.cifar10, weights].find((status) => status?.state === 'preparing')
  // A race in a tab of this browser gives way.
  const tabs = room.tabs.filter((tab) => freeTabs(room).includes(tab) || (tab.busy && (tab.self || tab.browser === 'this')))
  const isAlone = tabs.length <= 1

  const drafts = useMemo(() => {
    const draft = { recipe, ...(!onCifar && { dataset: 'shapes10' }) }
    // There are few shapes, and a tenth of their epochs would be over before anything is learned.
    return {
      short: onCifar ? withLength(draft, 'short') : { ...draft, epochs: String(lengthsOf(draft).fullEpochs / 2) },
      full: withLength(draft, 'full'),
    }
  }, [recipe, onCifar])
  const configOf = (length: RunLength) => checkRun(drafts[length], isAlone ? null : tabs.length).config ?? plannedIn(drafts[length])
  const { pace, secondsOf } = useEstimate(configOf('full'), isAlone)
  const labelOf = (length: RunLength) =>
    `${words.lengths[length]}${typeof pace === 'object' ? `: ${roughly(secondsOf(configOf(length), pace))}` : ''}`

  useEffect(() => {
    if (!isWanted || preparing || (room.phase === 'connecting' && !room.message)) return
    setIsWanted(false)
    showChartsFor(drafts[length], onCifar ? [] : [words.noCifar])
    // A refusal is already on the screen.
    actions.trainTogether(isAlone).catch(() => {})
  }, [isWanted, preparing, room, drafts, length, isAlone, onCifar, actions])

  const openTab = () =>
    window.open(
      writeUrl(new URL(location.href), { draft: drafts[length], simulated: false, lesson: null, room: room.name, secret: room.secret }),
      '_blank',
      'noopener',
    )
  const runRecorded = () => {
    setRecipe('cifar10-resnet20')
    setLength('full')
    setIsWanted(true)
  }
  const title = words.title(words.models[recipe], onCifar)
  return (
    <section className="main-job" aria-label={title}>
      <Group gap="0 12px">
        <h2>{title}</h2>
        <RecordingButton label={words.recording} onRun={isTraining ? undefined : runRecorded} />
      </Group>
      <Group gap={8}>
        <Choice label={words.model} options={words.models} value={recipe} onChange={setRecipe} />
        <Choice
          label={runTexts.length.label}
          options={{ short: labelOf('short'), full: labelOf('full') }}
          value={length}
          onChange={setLength}
        />
      </Group>
      <Group gap="4px 12px">
        <Group component="ul" gap="2px 12px" aria-label={words.tabs}>
          {tabs.map(({ id, name, self }, rank) => (
            <li key={id}>
              <WorkerName rank={rank} name={name} self={self} />
            </li>
          ))}
        </Group>
        {canReachOthers && (
          <Button size="compact-sm" variant="light" leftSection={<FolderPlusIcon />} onClick={openTab}>
            {swarmTexts.add.tab}
          </Button>
        )}
        <p className="dim">
          {typeof pace === 'object' ? words.device(pace.speed.isOnGpu) : pace === 'measuring' && runTexts.length.measuring}
        </p>
      </Group>
      <Button
        className="main-job-start"
        size="lg"
        leftSection={<PlayIcon />}
        disabled={isTraining || weights?.state === 'unavailable'}
        onClick={() => setIsWanted(!isWanted)}
      >
        {isWanted && preparing ? words.waiting : words.train(tabs.length, configOf(length).workers)}
      </Button>
      {preparing && (
        <div className="wide">
          {words.preparing(preparing.title, preparing.fraction)}
          <Progress size="sm" value={100 * preparing.fraction} aria-label={preparing.title} />
        </div>
      )}
      {!onCifar && (
        <p className="wide" title={datasets.cifar10?.message}>
          {words.noCifar}
        </p>
      )}
      {weights?.state === 'unavailable' && (
        <p className="wide problem" role="alert">
          {words.noBackbone(weights.message)}
        </p>
      )}
    </section>
  )
}
