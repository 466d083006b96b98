/*
 * What people do who share a server. Each has a browser of their own, and opens it by a name, as on
 * another computer.
 */

import { type Browser, expect, type Page } from '@playwright/test'
import { startServer } from '../src/cli/server/server.ts'

/** Browsers of tests take this name for this computer. */
export const FAR_HOST = 'lab.test'

/** Starts a server as `--lan` does. After `restart`, it has the same port and secrets. */
export async function startFarServer() {
  const options = { ownHostNames: [FAR_HOST], roomSecret: 'of-rooms', lobbySecret: 'of-the-lobby' }
  let server = await startServer(options)
  const address = server.getUrlForHost(FAR_HOST)
  return {
    address,
    /** The address on the server's own computer. */
    localAddress: server.url,
    printedAddress: server.inviteToLobby(address),
    async restart() {
      await server.close()
      server = await startServer({ ...options, port: server.port })
    },
    close: () => server.close(),
  }
}

/**
 * Somebody opens an address in a browser that has never seen the lab.
 * @param prepare called before that
 */
export async function visit(
  browser: Browser,
  address: string,
  prepare = async (_: Page): Promise<unknown> => null,
): Promise<Page> {
  const page = await (await browser.newContext({ reducedMotion: 'reduce' })).newPage()
  await prepare(page)
  await page.goto(address)
  return page
}

export const press = (page: Page, name: string | RegExp): Promise<void> =>
  page
    .getByRole('button', { name, exact: typeof name === 'string' })
    .first()
    .click()

/** Drops a file or folder on the page. Events made by a script cannot have folders. */
export async function dropPath(page: Page, path: string): Promise<void> {
  const session = await page.context().newCDPSession(page)
  const data = { items: [], files: [path], dragOperationsMask: 1 }
  for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
    await session.send('Input.dispatchDragEvent', { type, x: 300, y: 20, data })
  await session.detach()
}

/** Resolves with the link that a page shows beside the QR code of its room. */
export async function readInvitation(page: Page): Promise<string> {
  const add = page.getByRole('region', { name: 'Add a worker' })
  await add.getByRole('button', { name: 'Phone or laptop' }).click()
  return (await add.getByRole('link').getAttribute('href')) ?? ''
}

/** Opens a class from the first screen. Resolves with its code. */
export async function openClass(teacher: Page): Promise<string> {
  await press(teacher, 'Lead a class')
  await press(teacher, 'I am the teacher')
  return (
    (await teacher
      .getByRole('region', { name: 'Join this class' })
      .locator('strong')
      .textContent()) ?? ''
  )
}

/** Pastes a code or a link into the field that is open, and sends it. */
export async function sendCode(pupil: Page, code: string): Promise<void> {
  await pupil.getByRole('textbox', { name: 'Code or link' }).fill(code)
  await pupil.keyboard.press('Enter')
}

export async function giveName(pupil: Page, name: string): Promise<void> {
  await pupil.getByRole('textbox', { name: 'What is your name?' }).fill(name)
  await pupil.keyboard.press('Enter')
  await expect(pupil.getByRole('banner').first()).toContainText(`you are ${name}`, {
    timeout: 60_000,
  })
}

/** The same code with another last letter. */
export const mistyped = (code: string): string =>
  code.slice(0, -1) + (code.endsWith('a') ? 'e' : 'a')
