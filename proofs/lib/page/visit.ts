import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Page, Response } from 'playwright-core';
import type { Fleet, Scope } from '../../../tests/e2e/lib/fleet.ts';
import type { Shop } from '../../../tests/e2e/lib/shop.ts';
import { axe, type Tab } from './browser.ts';
import { targetsOf } from './demo.ts';
import { internalTermsOn } from './internal-terms.ts';

/** Each view, with a text that it shows only once it has the daemon's answers. */
export const VIEWS = {
  fleet: ['/', 'Who needs whom'],
  service: ['/services/orders', 'Stocktaking until noon'],
  'service-log': ['/services/ghostlight?tab=log', 'ghostlight'],
  'service-history': ['/services/ghostlight?tab=history', 'Deployed'],
  'service-releases': ['/services/ghostlight?tab=releases', 'switch'],
  incidents: ['/incidents', 'payments'],
  ladder: ['/ladder', 'production'],
  machines: ['/machines', 'local'],
  activity: ['/activity', 'Stocktaking until noon'],
  'new-service': ['/new', 'More options'],
} as const;

/** Runs `idunn open`, which relays the page until the scope ends. Answers its link. */
export async function linkOf({ command, directory }: Fleet, scope: Scope, ...options: string[]): Promise<string> {
  const words = [command, '--fleet', directory, 'open', '--print', ...options];
  const open = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'ignore'] });
  const closed = once(open, 'close');
  scope.after(async () => void (open.kill(), await closed));
  const [said] = await Promise.race([once(open.stdout, 'data'), closed]);
  if (!String(said).startsWith('http')) throw new Error(`idunn open gave no link: ${said}`);
  return String(said).trim();
}

/** Follows the link. Answers the size of all files up to the drawn graph: gzipped by us, and as they were sent. */
export async function firstView({ page, settled }: Tab, link: string) {
  const files: Response[] = [];
  const keep = (response: Response) => response.url().includes('/v1/') || files.push(response);
  page.on('response', keep);
  await page.goto(link);
  await page.locator('.need').first().waitFor();
  await settled();
  page.off('response', keep);
  const sum = (sizes: number[]): number => sizes.reduce((all, size) => all + size, 0);
  return {
    gzippedBytes: sum(await Promise.all(files.map(async (file) => gzipSync(await file.body()).length))),
    sentBytes: sum(await Promise.all(files.map(async (file) => (await file.request().sizes()).responseBodySize))),
  };
}

const PHONE = { width: 390, height: 844 };

export type AxeReport = Record<string, Awaited<ReturnType<typeof axe>>>;

/** Runs axe in both themes, and looks for the engine's terms. With a directory it also takes screenshots. */
export async function inspect(page: Page, name: string, report: AxeReport, directory?: string): Promise<void> {
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme });
    const { passes, violations } = await axe(page);
    report[`${name}-${colorScheme}`] = { passes, violations: [...violations, ...(await internalTermsOn(page))] };
    if (directory === undefined) continue;
    const wide = page.viewportSize() ?? PHONE;
    await page.screenshot({ path: join(directory, `${name}-${colorScheme}.png`), fullPage: name === 'fleet' });
    await page.setViewportSize(PHONE);
    await page.screenshot({ path: join(directory, `${name}-${colorScheme}-phone.png`) });
    await page.setViewportSize(wide);
  }
}

export const rowOf = (page: Page, target: string) => page.locator(`[data-service="${target}"]`);

/** Deploys a second version of `ledger` and rolls it back, by the page's buttons. Answers what served after each. */
export async function deployAndGoBack(page: Page, fleet: Fleet, shop: Shop, look: (name: string) => Promise<void>) {
  await shop.release(2, ['ledger']);
  await rowOf(page, 'ledger').getByRole('link', { name: 'ledger', exact: true }).click();
  const versions: number[] = [];
  for (const name of ['Deploy', 'Roll back']) {
    const before = page.url();
    await page.getByRole('button', { name, exact: true }).first().click();
    const dialog = page.getByRole('dialog');
    const confirm = dialog.getByRole('button', { name, exact: true, disabled: false });
    await confirm.waitFor();
    await dialog.getByLabel('Reason').fill(`${name} from the page`);
    await look(name === 'Deploy' ? 'dialog-deploy' : 'dialog-rollback');
    await confirm.click();
    await page.waitForURL(({ href, searchParams }) => href !== before && searchParams.has('transaction'));
    const live = page.locator('.entry', { hasText: `${name} from the page` }).getByText('live', { exact: true });
    await live.waitFor();
    await page.reload();
    await page.getByRole('list', { name: 'Steps' }).getByText('switch passed').waitFor();
    versions.push((await shop.ask('ledger')).version);
  }
  const asked = (await targetsOf(fleet)).find(({ target }) => target === 'ledger')?.asked;
  return { versions, wasRollback: asked?.rollback === true };
}

/** Waits for the notice. Answers how long that took, and whether anything still passes for current. */
export async function staleness(page: Page) {
  const begun = performance.now();
  await page.getByText('Stale since').waitFor();
  const afterMs = Math.round(performance.now() - begun);
  const words = await page.locator('.health').allTextContents();
  await page.waitForFunction('document.title.startsWith("Stale")');
  const icon = await page.locator('link[rel=icon]').getAttribute('href');
  const needsNoDaemon = icon?.startsWith('data:') === true;
  const saysSo = words.length > 0 && words.every((word) => word.startsWith('was ')) && needsNoDaemon;
  return { afterMs, saysSo };
}
