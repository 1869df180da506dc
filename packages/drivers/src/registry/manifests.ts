import { Readable } from 'node:stream';
import { type Digest, digestBytes, isDigest } from '@idunn/kernel';
import { jsonOf, OCI_MANIFEST, ociManifest, PACKAGE_LIMITS } from '@idunn/release';
import { z } from 'zod';
import { bodyOf, type RegistryConnection } from './connection.ts';
import { RegistryFault } from './fault.ts';

const OCI_INDEX = 'application/vnd.oci.image.index.v1+json';
/** With Docker's types a registry gives an image as it is, so that the refusal can say what it is. */
const accept = [OCI_MANIFEST, OCI_INDEX, 'application/vnd.docker.distribution.manifest.v2+json'].join(', ');
/** Loose, because what others have listed is written back whole. */
const index = z.looseObject({ manifests: z.array(z.looseObject({ digest: z.string() })).nullable() });

export async function getManifest({ ask, expect, repository }: RegistryConnection, reference: string) {
  const answer = await ask(`manifests/${reference}`, { method: 'GET', headers: { accept } });
  const bytes = await bodyOf(await expect(answer, reference, 200));
  const named = isDigest(reference) ? reference : String(answer.headers['docker-content-digest']);
  if (!isDigest(named) || digestBytes(bytes) === named) return bytes;
  throw new RegistryFault('package-altered', `The manifest that ${repository} gave for ${named} has another digest.`);
}

/** The entries of an index and the address of its next page; `null` if there is no such index. */
async function readIndex({ ask, expect, repository }: RegistryConnection, path: string, ...absent: number[]) {
  const answer = await expect(await ask(path, { method: 'GET', headers: { accept } }), 'referrers', 200, ...absent);
  const read = index.safeParse(jsonOf(await bodyOf(answer))).data;
  if (answer.statusCode !== 200) return null;
  if (read === undefined) throw new RegistryFault('registry-unusable', `${repository} lists referrers in no index.`);
  const next = /<([^>]+)>;\s*rel="?next/.exec(String(answer.headers['link']))?.[1];
  return { entries: read.manifests ?? [], next: next === undefined ? null : new URL(next, answer.url).href };
}

/** The tag under which clients keep the referrers for a registry without that API. */
const tagOf = (subject: Digest): string => subject.replace(':', '-');
const readTagged = async (connection: RegistryConnection, subject: Digest) =>
  (await readIndex(connection, `manifests/${tagOf(subject)}`, 404))?.entries ?? [];

export async function listReferrers(connection: RegistryConnection, subject: Digest): Promise<Digest[]> {
  let page = await readIndex(connection, `referrers/${subject}`, 400, 404, 405);
  const entries = page?.entries ?? (await readTagged(connection, subject));
  for (let pages = 0; page?.next && pages < PACKAGE_LIMITS.referrers; pages += 1) {
    page = await readIndex(connection, page.next);
    entries.push(...(page?.entries ?? []).slice(0, PACKAGE_LIMITS.referrers + 1));
  }
  return [...new Set(entries.map(({ digest }) => digest).filter(isDigest))];
}

export async function putManifest(connection: RegistryConnection, reference: string, bytes: Uint8Array): Promise<void> {
  const put = async (name: string, type: string, body: Uint8Array) => {
    const headers = { 'content-type': type, 'content-length': body.length };
    const answer = await connection.ask(`manifests/${name}`, {
      method: 'PUT',
      headers,
      body: () => Readable.from([body]),
    });
    return (await connection.expect(answer, `the manifest ${name}`, 201)).resume();
  };
  const answer = await put(reference, OCI_MANIFEST, bytes);
  const { subject, artifactType } = ociManifest.parse(jsonOf(bytes));
  if (subject === undefined || answer.headers['oci-subject'] !== undefined) return;
  const own = { mediaType: OCI_MANIFEST, digest: digestBytes(bytes), size: bytes.length, artifactType };
  const before = await readTagged(connection, subject.digest);
  if (before.some(({ digest }) => digest === own.digest)) return;
  const listed = { schemaVersion: 2, mediaType: OCI_INDEX, manifests: [...before, own] };
  await put(tagOf(subject.digest), OCI_INDEX, Buffer.from(JSON.stringify(listed)));
  if ((await readTagged(connection, subject.digest)).some(({ digest }) => digest === own.digest)) return;
  throw new RegistryFault('registry-unreachable', `Others keep replacing the referrers of ${subject.digest}.`);
}
