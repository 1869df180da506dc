import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import type { Page } from 'playwright-core';
import { until } from '../../../tests/e2e/lib/until.ts';

/** Opens a shell on the tab Terminal, and waits for its prompt. */
export async function openShell(page: Page) {
  const shows = (text: string | RegExp) =>
    page.locator('.xterm-rows > div').filter({ hasText: text }).first().waitFor();
  await page.getByRole('button', { name: 'Open terminal' }).click();
  await page.getByRole('main').getByText('Connected', { exact: true }).waitFor();
  await shows(/[$#]\s*$/);

  async function run(line: string, output: string | RegExp): Promise<void> {
    await page.getByLabel('Terminal input').focus();
    await page.keyboard.insertText(line);
    await page.keyboard.press('Enter');
    await shows(output);
  }

  /** Starts processes that would survive a hang-up. Returns the function that waits until they are gone. */
  async function startJobs(): Promise<() => Promise<unknown>> {
    const job = `sleep 600.${randomInt(1_000_000)}`;
    const count = (): number => Number(spawnSync('pgrep', ['-cfx', job], { encoding: 'utf8' }).stdout);
    await run(`trap '' HUP; setsid ${job} & env -i ${job} &`, 'setsid');
    await until(count, (found) => found === 2);
    return () => until(count, (found) => found === 0);
  }
  return { shows, run, startJobs };
}
