import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tableText } from '@idunn/config/toml';
import { LETS_ENCRYPT, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { subcode } from '@idunn/kernel/messages';
import type { FleetSource } from '../../core/fleet/fleet-source.ts';

const TABLE = tableText('acme', LETS_ENCRYPT.settings);

/** Adds Let's Encrypt to a valid fleet.toml that names no certificate authority, if a person agreed to its terms. */
export async function ensureAuthority(fleet: FleetSource, hasAgreed: boolean): Promise<Outcome<'named'>> {
  if ((await fleet.read()).fleet.acme !== undefined) return ok('named');
  const file = join(fleet.directory, 'fleet.toml');
  if (!hasAgreed) {
    const reason = `Certificates from Let’s Encrypt need your consent to ${LETS_ENCRYPT.terms}.`;
    const remedy = `Add --agree-to-terms, or name another authority under [acme] in ${file}.`;
    return refused(refusal('acme-not-configured', reason, { remedy, detail: subcode('terms-not-agreed') }));
  }
  const failure = await appendFile(file, TABLE).then(() => null, String);
  if (failure !== null) {
    const remedy = `Add these lines to it:${TABLE}`;
    return refused(refusal('acme-not-configured', `${file} was not changed: ${failure}.`, { remedy }));
  }
  await fleet.read();
  return ok('named');
}
