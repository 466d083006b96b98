/*
 * What people do who share a server. Each has a browser of their own, and opens it by a name, as on
 * another computer.
 */

import { type Browser, expect, type Page } from '@playwright/test'
import { startServer } from '../src/cli/server/server.ts'

/** Browsers of tests take this name for this computer. */
export const FAR_HOST = 'lab.test'

export async function startFarServer() {
  const server = await startServer({ allow: [FAR_HOST] })
  return { address: server.getUrlForHost(FAR_HOST), close: server.close }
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
