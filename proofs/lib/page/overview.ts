import type { Page } from 'playwright-core';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import type { Shop } from '../../../tests/e2e/lib/shop.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { type Claim, claim } from '../proof.ts';

export const REQUESTS = 25;
const MACHINERY = /\b(?:lease|epoch|sealed|admitted|incumbent|activation|transaction|observer)\b/i;

/** Reads the first view of `ledger`, which has had `REQUESTS` requests, two deployments and a rollback. */
export async function readOverview(
  page: Page,
  fleet: Fleet,
  shop: Shop,
  look: (name: string) => Promise<void>,
): Promise<Claim[]> {
  const url = `http://127.0.0.1:${shop.portOf('ledger')}`;
  await page.goto('/services/ledger');
  const chart = page.locator('[data-metric="requests"]');
  const marks: number[] = [];
  for (const name of ['30 days', '7 days', '24 hours', '1 hour']) {
    await page.getByRole('button', { name }).click();
    await until(
      async () => [Number(await chart.locator('strong').innerText()), await countedFor(fleet)] as const,
      ([shown, counted]) => shown >= REQUESTS && shown === counted,
    );
    await chart.locator('.deployment-mark').first().waitFor();
    marks.push(await chart.locator('.deployment-mark').count());
  }
  const text = await page.locator('main').innerText();
  const tabs = await page.getByRole('navigation', { name: 'ledger' }).innerText();
  await page.getByText('More', { exact: true }).click();
  await look('overview');
  const statuses: number[] = [];
  for (const name of ['Start maintenance', 'End maintenance']) {
    await page.getByRole('button', { name }).click();
    await page.getByRole('dialog').getByRole('button', { name }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    statuses.push((await fetch(url, { method: 'HEAD' })).status);
  }
  return [
    claim('each range of the charts shows the counted requests, and three deployments', marks.join() === '3,3,3,3'),
    claim(
      'a service’s first view has its URL, and no word of the machinery',
      text.includes(url) && !MACHINERY.test(text),
    ),
    claim('a service without data has no tab for backups', tabs.includes('Timeline') && !tabs.includes('Backups')),
    claim('maintenance begins and ends in the page', statuses.join() === '503,200'),
  ];
}

async function countedFor({ client }: Fleet): Promise<number | null | undefined> {
  const status = await client.status('ledger');
  return status.ok ? status.value.targets[0]?.lastHour?.requests : null;
}
