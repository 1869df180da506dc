import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { imageNamed } from './images.ts';
import { makeLayer } from './layers.ts';
import { forwardToHub, isOfficial } from './official.ts';

const OCI = 'application/vnd.oci.image';
const REQUEST = /^\/v2\/(?:library\/)?(.+)\/(?:manifests|blobs)\/([^/?]+)/;
/** What a registry says of a missing image. Docker 26 reports a 404 without this body as a server error. */
const UNKNOWN = JSON.stringify({ errors: [{ code: 'MANIFEST_UNKNOWN', message: 'manifest unknown' }] });

interface Blob {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly content: { readonly file: string } | { readonly text: string };
}

/** By digest, and a manifest also by `NAME:TAG`. */
const blobs = new Map<string, Blob>();

/** Serves the images of `images.ts` as a mirror of Docker Hub. Returns its URL. */
export async function serveMirror(address = '127.0.0.1'): Promise<string> {
  const server = createServer((request, response) => {
    answer(request, response).catch((error: unknown) => {
      // The engine would only report that it cannot reach Docker Hub.
      if (!response.headersSent) console.error(`${request.url}:`, error);
      response.destroy();
    });
  });
  server.on('connection', (socket) => socket.unref());
  await once(server.listen(0, address).unref(), 'listening');
  return `http://${address}:${(server.address() as AddressInfo).port}`;
}

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { method, url = '' } = request;
  if (url === '/v2/') return void response.end();
  const [, name = '', reference = ''] = REQUEST.exec(url) ?? [];
  const published = blobs.get(reference) ?? blobs.get(`${name}:${reference}`);
  if (published === undefined && isOfficial(name)) return forwardToHub(request, response);
  const blob = published ?? (await addImage(name, reference));
  if (blob === null) return void response.writeHead(404, { 'content-type': 'application/json' }).end(UNKNOWN);
  const { mediaType, digest, size, content } = blob;
  response.writeHead(200, { 'content-type': mediaType, 'content-length': size, 'docker-content-digest': digest });
  if (method === 'HEAD') response.end();
  else if ('text' in content) response.end(content.text);
  else await pipeline(createReadStream(content.file), response);
}

/** Publishes an image under a tag. A tag that exists moves to it. */
export async function addImage(name: string, tag: string, image = imageNamed(name, tag)): Promise<Blob | null> {
  if (image === null) return null;
  const layers = (await Promise.all(image.layers.map(makeLayer))).map(({ file, digest, size }) =>
    add({ mediaType: `${OCI}.layer.v1.tar`, digest, size, content: { file } }),
  );
  const config = addJson(`${OCI}.config.v1+json`, {
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    created: '2025-01-01T00:00:00Z',
    config: image.config,
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
    history: layers.map(() => ({ created: '2025-01-01T00:00:00Z' })),
  });
  const mediaType = `${OCI}.manifest.v1+json`;
  const manifest = addJson(mediaType, {
    schemaVersion: 2,
    mediaType,
    config: descriptorOf(config),
    layers: layers.map(descriptorOf),
  });
  blobs.set(`${name}:${tag}`, manifest);
  return manifest;
}

const descriptorOf = ({ mediaType, digest, size }: Blob): object => ({ mediaType, digest, size });

function addJson(mediaType: string, value: object): Blob {
  const text = JSON.stringify(value);
  const digest = `sha256:${createHash('sha256').update(text).digest('hex')}`;
  return add({ mediaType, digest, size: Buffer.byteLength(text), content: { text } });
}

function add(blob: Blob): Blob {
  blobs.set(blob.digest, blob);
  return blob;
}

/** Deletes a published tag and its manifest, as a registry does when its owner withdraws an image. */
export function withdrawImage(name: string, tag: string): void {
  blobs.delete(blobs.get(`${name}:${tag}`)?.digest ?? '');
  blobs.delete(`${name}:${tag}`);
}
