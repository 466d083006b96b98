import { Modal, type ModalProps } from '@mantine/core'
import { useEffect, useState } from 'react'

/** Mantine's Modal, but nothing is rendered before it first opens. */
export function Dialog({ opened, ...props }: ModalProps) {
  const [wasOpened, setWasOpened] = useState(false)
  useEffect(() => {
    if (opened) setWasOpened(true)
  }, [opened])
  // Modal notes where to return the focus when `opened` changes to true. So on first opening, it is
  // rendered closed once, and opened by the effect above.
  return opened || wasOpened ? <Modal {...props} opened={opened && wasOpened} /> : null
}
