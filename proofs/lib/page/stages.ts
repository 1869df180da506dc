import type { Locator, Page } from 'playwright-core';
import type { Fleet } from '../../../tests/e2e/lib/fleet.ts';
import type { Shop } from '../../../tests/e2e/lib/shop.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { bindPolicy } from '../canary.ts';

const TARGET = 'storefront';
const CLIENTS = 100;

/** Steers a rollout to its end and revokes its build again, by the page's buttons. */
export async function steerAndRevoke(page: Page, fleet: Fleet, shop: Shop, look: (name: string) => Promise<void>) {
  const press = async (within: Locator, name: string, fill?: (dialog: Locator) => Promise<void>): Promise<void> => {
    await within.getByRole('button', { name, exact: true }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Reason').fill(`${name} from the page`);
    await fill?.(dialog);
    await dialog.getByRole('button', { name, exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
  };
  await bindPolicy(fleet, TARGET, 600_000);
  await shop.release(3, [TARGET]);
  await fleet.idunn('up', TARGET, '--detach');
  await page.goto(`/services/${TARGET}`);
  const card = page.getByRole('region', { name: 'Rollout' });
  await card.getByText('stage 1 of 2: 20 % of clients').waitFor();

  const versions: number[] = [];
  for (let client = 0; client < CLIENTS; client += 1) {
    const headers = { 'x-forwarded-for': `192.0.2.${client}` };
    const answer = await fetch(`http://127.0.0.1:${shop.portOf(TARGET)}`, { headers });
    versions.push(((await answer.json()) as { version: number }).version);
  }
  const met = versions.filter((version) => version === 3).length;
  const requests = page.getByRole('region', { name: 'Counts of this window' }).locator('td:nth-child(2)');
  await until(
    () => requests.allInnerTexts(),
    (shown) => shown.join() === `${met},${CLIENTS - met}`,
  );
  await look('rollout');
  await press(card, 'Pause');
  await card.getByRole('button', { name: 'Resume' }).waitFor();
  await press(card, 'Advance', (dialog) => dialog.getByRole('checkbox').check());
  await card.getByText('Rollout, promoted').waitFor();
  const promoted = (await shop.ask(TARGET)).version;

  await page.getByRole('link', { name: 'Details', exact: true }).click();
  const builds = page.getByRole('region', { name: 'Builds' });
  await press(builds.getByRole('row', { name: `${TARGET}: serves` }), 'Revoke', async (dialog) => {
    await dialog.getByLabel('First promote another build').check();
    await look('dialog-revoke');
  });
  await builds.getByText('revoked', { exact: true }).waitFor();
  await look('builds');
  return { met, versions: [promoted, (await shop.ask(TARGET)).version] };
}
