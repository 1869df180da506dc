import { recordsOf } from '@idunn/authority';
import { acmeNamesOf } from '@idunn/config';
import { isWildcardName } from '@idunn/drivers';
import type { CertificatePort } from '@idunn/host';
import { readDomain } from '../../access/page/domain-record.ts';
import { listRecords, type RecordReader } from '../../core/records.ts';
import { PREVIEW_KIND, previewSchema } from '../previews/record.ts';

/** Deletes a machine's certificates that no recorded plan of another target there asks for. */
export async function removeCertificates(
  store: RecordReader,
  acme: Pick<CertificatePort, 'names' | 'remove'> | undefined,
  target: string,
  machine: string,
): Promise<void> {
  if (acme === undefined) return;
  const stored = await acme.names();
  const routes = (await listRecords(store, 'plan', null)).flatMap(({ plan }) =>
    plan.machine === machine ? [{ isOwn: plan.target === target, names: acmeNamesOf(plan.route) }] : [],
  );
  const namesInUse = new Set(routes.flatMap(({ isOwn, names }) => (isOwn ? [] : names)));
  namesInUse.add((await readDomain(store))?.name ?? '');
  // A preview that is reset keeps its certificate, because an authority issues only a few for one name.
  for (const { value } of await recordsOf(store, PREVIEW_KIND, null)) {
    const { host, wish } = previewSchema.parse(value);
    if (!wish.isRemoved) namesInUse.add(host);
  }
  // Include the routes' names, because a first order may be running that has stored nothing yet.
  const candidates = new Set([...stored, ...routes.flatMap(({ names }) => names)]);
  for (const name of candidates) if (!namesInUse.has(name) && !isWildcardName(name)) await acme.remove(name);
}
