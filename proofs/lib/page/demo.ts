import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { addShop, type Shop } from '../../../tests/e2e/lib/shop.ts';

/**
 * A fleet of real services. `storefront` needs `orders`, which needs `ledger`; a deployment of `orders` waits on a
 * freeze. `ghostlight` has a lease, `mailer` is down, and `search` has never run.
 */
export async function demoFleet(scope: Scope): Promise<{ fleet: Fleet; shop: Shop; daemon: number }> {
  const fleet = await makeFleet(scope);
  const shop = await addShop(fleet, {
    ledger: null,
    orders: 'ledger',
    storefront: 'orders',
    mailer: null,
    search: null,
  });
  const daemon = await fleet.daemon();
  const must = async (...words: string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0 && code !== 4) throw new Error(`idunn ${words.join(' ')} ended with ${code}: ${out}${err}`);
  };
  await Promise.all(['storefront', 'ghostlight', 'mailer'].map((target) => must('up', target)));
  await Promise.all([
    must('down', 'mailer', '--reason', 'The provider is being changed'),
    must('freeze', 'engage', 'orders', '--reason', 'Stocktaking until noon'),
    shop.release(2, ['orders']),
  ]);
  await must('up', 'orders', '--detach');
  return { fleet, shop, daemon };
}
