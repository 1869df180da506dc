import { type Digest, digestBytes, isDigest } from '@idunn/kernel';
import { jsonOf } from '@idunn/release';
import { documentOf, platformManifest } from './base-image.ts';
import { bodyOf, type RegistryConnection } from './connection.ts';
import { RegistryFault } from './fault.ts';
import { accept, getManifest } from './manifests.ts';

/** Resolves a tag by HEAD, which Docker Hub does not count as a pull. Falls back to GET, which explains a failure. */
export async function digestOfTag(connection: RegistryConnection, tag: string): Promise<Digest> {
  const answer = (await connection.ask(`manifests/${tag}`, { method: 'HEAD', headers: { accept } })).resume();
  const digest = String(answer.headers['docker-content-digest']);
  return answer.statusCode === 200 && isDigest(digest) ? digest : digestBytes(await getManifest(connection, tag));
}

export async function configOfImage(connection: RegistryConnection, digest: Digest): Promise<unknown> {
  const name = `${connection.repository}@${digest}`;
  const { config } = await platformManifest((reference) => getManifest(connection, reference), name);
  const answer = await connection.ask(`blobs/${config.digest}`, { method: 'GET' });
  const bytes = await bodyOf(await connection.expect(answer, config.digest, 200));
  if (digestBytes(bytes) === config.digest) return documentOf(jsonOf(bytes), name).config;
  throw new RegistryFault('package-altered', `The configuration of ${name} has another digest.`);
}
