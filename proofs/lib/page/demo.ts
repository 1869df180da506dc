import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TargetStatus } from '@idunn/client';
import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { addShop, type Shop } from '../../../tests/e2e/lib/shop.ts';

const NEEDS = { ledger: null, orders: 'ledger', storefront: 'orders', payments: 'ledger', mailer: null, search: null };

/**
 * A fleet of real services. `storefront` needs `orders`, which needs `ledger`; a deployment of `orders` waits on a
 * freeze. `payments` has died under a hold, `ghostlight` has a lease, `mailer` is down, and `search` has never run.
 */
export async function demoFleet(scope: Scope): Promise<{ fleet: Fleet; shop: Shop; daemon: number }> {
  const fleet = await makeFleet(scope, 'corner-shop');
  const shop = await addShop(fleet, NEEDS);
  await addLadder(fleet);
  const daemon = await fleet.daemon();
  const must = async (...words: string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0 && code !== 4) throw new Error(`idunn ${words.join(' ')} ended with ${code}: ${out}${err}`);
  };
  await Promise.all(['storefront', 'ghostlight', 'mailer'].map((target) => must('up', target)));
  await Promise.all([
    must('up', 'payments').then(() => must('hold', 'engage', 'payments', '--reason', 'Reading its core dump')),
    must('down', 'mailer', '--reason', 'The provider is being changed'),
    must('freeze', 'engage', 'orders', '--reason', 'Stocktaking until noon'),
    shop.release(2, ['orders']),
  ]);
  process.kill((await shop.ask('payments')).pid, 'SIGKILL');
  await must('up', 'orders', '--detach');
  return { fleet, shop, daemon };
}

async function addLadder({ directory, id }: Fleet): Promise<void> {
  const slots = [
    { name: 'dev', namespace: id, role: 'dev', guarded: false, promotes_to: ['production'] },
    { name: 'production', namespace: 'production', role: 'production', guarded: true },
  ];
  const places = { audit: 'audit.log', slots: { dev: { runs: { kind: 'idunn', fleet: '.' } } } };
  const write = (name: string, document: object) =>
    writeFile(join(directory, name), JSON.stringify(document), { mode: 0o644 });
  await write('ladder.yaml', { apiVersion: 'idunn.ladder/v1', slots });
  await write('places.yaml', { apiVersion: 'idunn.places/v1', ...places });
  await appendFile(join(directory, 'fleet.toml'), '\n[ladder]\nfile = "ladder.yaml"\n');
}

export async function targetsOf(fleet: Fleet): Promise<readonly TargetStatus[]> {
  const status = await fleet.client.status();
  if (!status.ok) throw new Error(status.refusal.reason);
  return status.value.targets;
}
