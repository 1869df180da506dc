import { createHash } from 'node:crypto';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type ImageOptions, makeImage } from '../../e2e/lib/podman.ts';
import { clusterFile, REGISTRY } from './layout.ts';

const OCI = 'application/vnd.oci.image';
const MANIFEST = `${OCI}.manifest.v1+json`;
const TOOLS = ['cat', 'env', 'id', 'ls', 'perl', 'sleep'].map((name) => `/usr/bin/${name}`);

const sha256 = (bytes: string | Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

/** A shell, Perl without modules, and a few tools. A Dockerfile says `FROM base:1`. */
export const baseImage = (): Promise<string> => pushImage('library/base:1', { programs: TOOLS });

/** The same with this Node as `node`, which is far more costly to pull and start. A Dockerfile says `FROM node:26`. */
export const nodeImage = (): Promise<string> =>
  pushImage(
    'library/node:26',
    { programs: TOOLS, librariesOf: [process.execPath], copies: { '/usr/bin/node': process.execPath } },
    process.version,
  );

/** Puts an image into the registry as `PATH:TAG`, unless it has one of that `key`. Returns its reference by digest. */
export async function pushImage(name: string, options: ImageOptions, key = JSON.stringify(options)): Promise<string> {
  const [path = '', tag] = name.split(':');
  const manifests = `http://${REGISTRY}/v2/${path}/manifests`;
  const known = await fetch(`${manifests}/key-${sha256(key)}`, { headers: { accept: MANIFEST } });
  const body = known.ok ? await known.text() : await pushBlobs(path, options);
  for (const one of [tag, `key-${sha256(key)}`]) {
    await ask(`${manifests}/${one}`, { method: 'PUT', headers: { 'content-type': MANIFEST }, body });
  }
  return `${REGISTRY}/${path}@sha256:${sha256(body)}`;
}

/** Returns the manifest. */
async function pushBlobs(path: string, options: ImageOptions): Promise<string> {
  async function push(kind: string, body: Buffer<ArrayBuffer>): Promise<object> {
    const digest = `sha256:${sha256(body)}`;
    const begun = await ask(`http://${REGISTRY}/v2/${path}/blobs/uploads/`, { method: 'POST' });
    await ask(`${begun.headers.get('location')}&digest=${digest}`, { method: 'PUT', body });
    return { mediaType: `${OCI}.${kind}`, digest, size: body.length };
  }
  await using work = await mkdtempDisposable(clusterFile('image-'));
  const config = await push('config.v1+json', Buffer.from(await makeImage(work.path, options)));
  const layer = await promisify(gzip)(await readFile(join(work.path, 'layer.tar')), { level: 1 });
  const layers = [await push('layer.v1.tar+gzip', layer)];
  return JSON.stringify({ schemaVersion: 2, mediaType: MANIFEST, config, layers });
}

async function ask(url: string, init: RequestInit): Promise<Response> {
  const answer = await fetch(url, init);
  if (!answer.ok) throw new Error(`${url}: ${answer.status} ${await answer.text()}`);
  return answer;
}
