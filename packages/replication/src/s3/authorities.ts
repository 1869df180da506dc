import { readFile } from 'node:fs/promises';
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** The certificate authorities trusted for a store. By default Node would ignore those that the system trusts. */
export async function trustedAuthorities(caFile: string | undefined): Promise<Outcome<SecureContext>> {
  if (caFile === undefined) {
    return ok(createSecureContext({ ca: [...getCACertificates('default'), ...getCACertificates('system')] }));
  }
  const unusable = (because: string): Outcome<never> =>
    refused(refusal('bucket-ca-unusable', `The bucket's ca_file ${caFile} ${because}.`));
  try {
    const ca = (await readFile(caFile, 'utf8')).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
    return ca === null ? unusable('holds no certificate in PEM format') : ok(createSecureContext({ ca }));
  } catch (error) {
    return unusable(`cannot be read: ${messageOf(error)}`);
  }
}
