// Takes one member's certificate authorities to another: that of `[acme]`, and the private one of the bucket.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withSetting } from '@idunn/config/toml';
import { type Outcome, ok, refusal, refused, replaceFile, Turns } from '@idunn/kernel';
import type { CarriedAcme } from '@idunn/replication/packages';
import type { DaemonContext } from '../../core/context.ts';
import { changeFleetFile } from './fleet-file.ts';

/**
 * The largest CA file that is carried, so that two fit into a join code. A larger file is a system's bundle, which
 * every machine has.
 */
const CA_LIMIT_BYTES = 4_500;
const turns = new Turns();

export async function readCaFile(file: string | null | undefined): Promise<string | null> {
  const text = file ? await readFile(file, 'utf8').catch(() => '') : '';
  // Take only the certificates, because the file may also hold a private key.
  const pem = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)?.join('\n');
  return pem === undefined || pem.length > CA_LIMIT_BYTES ? null : `${pem}\n`;
}

/** Writes the file beside fleet.toml, and returns its path. */
export async function writeCaFile(
  { fleet }: DaemonContext,
  of: 'acme' | 'bucket',
  pem: string,
): Promise<Outcome<string>> {
  const file = join(fleet.last.fleet.root, `${of}-ca.pem`);
  const written = await replaceFile(file, pem);
  if (written.kind === 'durable') return ok(file);
  return refused(refusal('files-unusable', `${file} cannot be written: ${written.because}`));
}

export async function acmeSettings({ fleet }: DaemonContext): Promise<CarriedAcme | undefined> {
  const { acme } = fleet.last.fleet;
  return acme && { directory: acme.directory, contact: acme.contact, ca: await readCaFile(acme.caFile) };
}

/** Takes over another member's `[acme]`, unless this machine has one. The operator has agreed to the terms there. */
export const adoptAcme = (context: DaemonContext, { directory, contact, ca }: CarriedAcme): Promise<Outcome<unknown>> =>
  turns.take(context.fleet.directory, async (): Promise<Outcome<unknown>> => {
    const { fleet } = context;
    if ((await fleet.read()).fleet.acme !== undefined) return ok(null);
    // This empty edit checks that fleet.toml parses, which the real edit needs.
    const valid = await changeFleetFile(fleet.directory, (text) => text);
    if (!valid.ok) return valid;
    const file = ca === null ? ok(null) : await writeCaFile(context, 'acme', ca);
    if (!file.ok) return file;
    const settings = Object.entries({ directory, agree_to_terms: true, contact, ca_file: file.value });
    const change = await changeFleetFile(fleet.directory, (before) =>
      settings.reduce(
        (text, [key, value]) => (value ? withSetting(text, 'acme', key, JSON.stringify(value)) : text),
        before,
      ),
    );
    const written = change.ok ? await change.value.write() : change;
    await fleet.read();
    return written;
  });
