import { Readable } from 'node:stream';
import { type Digest, digestBytes, isDigest } from '@idunn/kernel';
import { jsonOf, OCI_MANIFEST, ociManifest, PACKAGE_LIMITS } from '@idunn/release';
import { z } from 'zod';
import { bodyOf, type RegistryConnection } from './connection.ts';
import { RegistryFault } from './fault.ts';

const OCI_INDEX = 'application/vnd.oci.image.index.v1+json';
const DOCKER_MANIFEST = 'application/vnd.docker.distribution.manifest';
/** Accepting Docker's types makes a registry return any image unchanged. */
export const accept = [OCI_MANIFEST, OCI_INDEX, `${DOCKER_MANIFEST}.v2+json`, `${DOCKER_MANIFEST}.list.v2+json`].join(
  ', ',
);
/** Keeps unknown fields, because other clients' entries are written back unchanged. */
const index = z.looseObject({ manifests: z.array(z.looseObject({ digest: z.string() })).nullable() });

export async function getManifest({ ask, expect, repository }: RegistryConnection, reference: string) {
  const answer = await ask(`manifests/${reference}`, { method: 'GET', headers: { accept } });
  const bytes = await bodyOf(await expect(answer, reference, 200));
  const expectedDigest = isDigest(reference) ? reference : String(answer.headers['docker-content-digest']);
  if (!isDigest(expectedDigest) || digestBytes(bytes) === expectedDigest) return bytes;
  throw new RegistryFault(
    'package-altered',
    `The manifest that ${repository} gave for ${expectedDigest} has another digest.`,
  );
}

/** Reads one page of an index, with the URL of the next. The kind is `other` if the response is not an index. */
async function readIndex({ ask, expect }: RegistryConnection, path: string, ...absentStatuses: number[]) {
  const answer = await expect(
    await ask(path, { method: 'GET', headers: { accept } }),
    'referrers',
    200,
    ...absentStatuses,
  );
  const parsed = index.safeParse(jsonOf(await bodyOf(answer))).data;
  if (answer.statusCode !== 200) return { kind: 'absent', entries: [], next: null };
  if (parsed === undefined) return { kind: 'other', entries: [], next: null };
  const next = /<([^>]+)>;\s*rel="?next/.exec(String(answer.headers['link']))?.[1];
  return { kind: 'index', entries: parsed.manifests ?? [], next: next ? new URL(next, answer.url).href : null };
}

/** The entries from the referrers API, or none if the registry lacks that API. Artifactory signals that with 406. */
async function readReferrersApi(connection: RegistryConnection, subject: Digest) {
  let page = await readIndex(connection, `referrers/${subject}`, 400, 404, 405, 406);
  const entries = [...page.entries];
  for (let pages = 0; page.next !== null && pages < PACKAGE_LIMITS.referrers; pages += 1) {
    page = await readIndex(connection, page.next);
    if (page.kind !== 'index') {
      throw new RegistryFault('registry-unusable', `${connection.repository} lists referrers in no index.`);
    }
    entries.push(...page.entries.slice(0, PACKAGE_LIMITS.referrers + 1));
  }
  return entries;
}

/** The tag under which clients keep the referrers for a registry without that API. */
const referrersTag = (subject: Digest): string => subject.replace(':', '-');
/**
 * GitLab answers the standard tag with the subject's own manifest. So on GitLab, Idunn keeps the referrers under this
 * tag.
 */
const spareReferrersTag = (subject: Digest): string => `${referrersTag(subject)}.referrers`;
const readTag = (connection: RegistryConnection, tag: string) => readIndex(connection, `manifests/${tag}`, 404);

export async function listReferrers(connection: RegistryConnection, subject: Digest): Promise<Digest[]> {
  const entries = await readReferrersApi(connection, subject);
  for (const tag of entries.length === 0 ? [referrersTag(subject), spareReferrersTag(subject)] : []) {
    entries.push(...(await readTag(connection, tag)).entries);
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
  const { subject, config, artifactType = config.mediaType } = ociManifest.parse(jsonOf(bytes));
  if (subject === undefined) return;

  const descriptor = { mediaType: OCI_MANIFEST, digest: digestBytes(bytes), size: bytes.length, artifactType };
  const isThisManifest = ({ digest }: { readonly digest: string }): boolean => digest === descriptor.digest;
  // Check the listing too, because some registries send the header without having the referrers API.
  if (
    answer.headers['oci-subject'] !== undefined &&
    (await readReferrersApi(connection, subject.digest)).some(isThisManifest)
  )
    return;

  // Without the referrers API, add the manifest to the index under a tag. Then read the index back, because another
  // client may have overwritten it.
  for (const tag of [referrersTag(subject.digest), spareReferrersTag(subject.digest)]) {
    const before = await readTag(connection, tag);
    if (before.kind === 'other') continue;
    if (before.entries.some(isThisManifest)) return;
    const updatedIndex = { schemaVersion: 2, mediaType: OCI_INDEX, manifests: [...before.entries, descriptor] };
    await put(tag, OCI_INDEX, Buffer.from(JSON.stringify(updatedIndex)));
    if ((await readTag(connection, tag)).entries.some(isThisManifest)) return;
    throw new RegistryFault('registry-unreachable', `Others keep replacing the referrers of ${subject.digest}.`);
  }
  throw new RegistryFault('registry-unusable', `${connection.repository} lists referrers in no index.`);
}
