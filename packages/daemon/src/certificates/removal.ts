import type { AcmeDriver } from '@idunn/drivers';
import { listRecords, type RecordReader } from '../records.ts';

/** Deletes the certificates that no recorded plan of another target asks for. */
export async function removeCertificates(
  store: RecordReader,
  acme: Pick<AcmeDriver, 'names' | 'remove'>,
  target: string,
): Promise<void> {
  const stored = await acme.names();
  const routes = (await listRecords(store, 'plan', null)).flatMap(({ plan }) =>
    plan.route?.tls?.acme === true ? [{ isOwn: plan.target === target, names: plan.route.names }] : [],
  );
  const kept = new Set(routes.flatMap(({ isOwn, names }) => (isOwn ? [] : names)));
  // Its own names too: a first order may be under way that has stored nothing yet.
  const all = new Set([...stored, ...routes.flatMap(({ names }) => names)]);
  for (const name of all) if (!kept.has(name)) await acme.remove(name);
}
