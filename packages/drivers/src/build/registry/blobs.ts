import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { type Digest, digestBytes } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import type { BlobTransfer } from '@idunn/release';
import { isPassing, type RegistryConnection, type RegistryRequest } from './connection.ts';
import { apiHost } from './credentials.ts';
import { RegistryFault } from './fault.ts';

/** GHCR takes no chunk above 4 MiB. */
const CHUNK_BYTES = 4_000_000;

/** Resumes the download at the end of `FILE.part`, and hashes the bytes while writing them. */
export async function download(
  { ask, expect, repository }: RegistryConnection,
  { blob, file, at: reportProgress }: BlobTransfer,
) {
  const part = `${file}.part`;
  await using handle = await open(part, 'a+', 0o600);
  let hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of createReadStream(part) as AsyncIterable<Buffer>) {
    hash.update(chunk);
    bytes += chunk.length;
  }

  if (bytes < blob.size) {
    const headers = bytes === 0 ? {} : { range: `bytes=${bytes}-` };
    const answer = await expect(
      await ask(`blobs/${blob.digest}`, { method: 'GET', headers }),
      blob.digest,
      200,
      206,
      416,
    );
    // A registry may ignore the range, so start over unless it sent partial content.
    if (answer.statusCode !== 206) {
      // Truncate by name, because Windows cannot truncate through an append handle.
      await truncate(part);
      [hash, bytes] = [createHash('sha256'), 0];
    }
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > blob.size) break;
      hash.update(chunk);
      await handle.appendFile(chunk).catch(async (error: unknown) => {
        // Delete the partial file, so that it does not keep the disk full.
        await rm(part);
        throw error;
      });
      reportProgress(bytes, chunk.length);
    }
  }

  if (bytes !== blob.size || `sha256:${hash.digest('hex')}` !== blob.digest) {
    await rm(part);
    throw new RegistryFault(
      'package-altered',
      `The bytes that ${repository} gave for ${blob.digest} have another digest.`,
    );
  }
  await handle.sync();
  await rename(part, file);
}

/** The URL at which an upload continues, and how many bytes the registry has. Registries also report `0-0` for none. */
function uploadPosition(
  answer: IncomingMessage,
  previousUrl?: string,
): { readonly url: string; readonly bytes: number } {
  answer.resume();
  const { location = previousUrl, range = '' } = answer.headers;
  if (location === undefined)
    throw new RegistryFault('registry-unusable', 'The registry named no place for an upload.');
  const lastByte = Number(/0-(\d+)$/.exec(range)?.[1] ?? 0);
  return { url: new URL(location, answer.url).href, bytes: lastByte === 0 ? 0 : lastByte + 1 };
}

const BEGIN: RegistryRequest = { method: 'POST', headers: { 'content-length': 0 } };

/** Cancels an upload. The response is ignored, because a registry also drops unused uploads by itself. */
async function cancel({ ask }: RegistryConnection, begun: IncomingMessage): Promise<void> {
  (await ask(uploadPosition(begun).url, { method: 'DELETE' })).resume();
}

export async function tryPush(connection: RegistryConnection): Promise<void> {
  await cancel(connection, await connection.expect(await connection.ask('blobs/uploads/', BEGIN), 'an upload', 202));
}

/** Whether the repository has the blob. A missing blob is first mounted from the repository `from`, if possible. */
export async function holds(connection: RegistryConnection, blob: Digest, from?: string): Promise<boolean> {
  const { ask, expect, repository } = connection;
  const headResponse = await expect(await ask(`blobs/${blob}`, { method: 'HEAD' }), blob, 200, 404);
  if (headResponse.resume().statusCode === 200) return true;
  if (from === undefined || apiHost(from) !== apiHost(repository)) return false;
  const mounted = await ask(`blobs/uploads/?mount=${blob}&from=${from.slice(from.indexOf('/') + 1)}`, BEGIN);
  // A registry that cannot mount begins an upload instead.
  if (mounted.resume().statusCode === 202) await cancel(connection, mounted);
  return mounted.statusCode === 201;
}

/** Uploads in chunks. A file beside the blob stores the upload's URL, so that even another daemon can resume. */
export async function upload(connection: RegistryConnection, { blob, file, at: reportProgress }: BlobTransfer) {
  const { ask, expect, repository, signal } = connection;
  if (await holds(connection, blob.digest)) return;
  const resumeFile = `${file}.upload-${digestBytes(repository).slice(-16)}`;
  let chunkBytes = CHUNK_BYTES;
  const begin = async () => {
    const response = await ask('blobs/uploads/', BEGIN);
    chunkBytes = Math.max(chunkBytes, Number(response.headers['oci-chunk-min-length']) || 0);
    return uploadPosition(await expect(response, 'an upload', 202));
  };
  const chunkRequest = (method: 'PATCH' | 'PUT', start: number, end: number): RegistryRequest => ({
    method,
    headers: {
      'content-type': 'application/octet-stream',
      'content-length': end - start,
      ...(method === 'PATCH' && { 'content-range': `${start}-${end - 1}` }),
    },
    ...(end > start && { body: () => fileChunks(file, { start, end: end - 1 }) }),
  });

  const savedUrl = await readFile(resumeFile, 'utf8').catch(() => '');
  const status = URL.canParse(savedUrl) ? (await ask(savedUrl, { method: 'GET' })).resume() : null;
  // Throw on a transient error instead of starting over, so that a retry can still resume the upload.
  if (status !== null && isPassing(status)) await expect(status, 'an upload', 204);
  let position = status?.statusCode === 204 ? uploadPosition(status, savedUrl) : await begin();

  // A blob that fits in one chunk skips this loop, and is sent with the final PUT.
  while (blob.size > chunkBytes) {
    await writeFile(resumeFile, position.url, { mode: 0o600 });
    if (position.bytes >= blob.size) break;
    signal.throwIfAborted();
    const end = Math.min(position.bytes + chunkBytes, blob.size);
    const answer = await ask(position.url, chunkRequest('PATCH', position.bytes, end));
    const isRefused = [400, 404, 405, 416].includes(answer.statusCode ?? 0);
    const next = uploadPosition(isRefused ? answer : await expect(answer, 'a chunk', 201, 202, 204), position.url);
    if (isRefused || next.bytes !== end) {
      // Start over with a single request. Some registries accept no chunks, or lose an upload between requests.
      position = await begin();
      break;
    }
    reportProgress(end, end - position.bytes);
    position = next;
  }

  const finishUrl = `${position.url}${position.url.includes('?') ? '&' : '?'}digest=${blob.digest}`;
  const finishResponse = await ask(finishUrl, chunkRequest('PUT', position.bytes, blob.size));
  // After a transient error, keep the upload's URL, because the registry may still have the chunks.
  if (!isPassing(finishResponse)) await rm(resumeFile, { force: true });
  (await expect(finishResponse, blob.digest, 201)).resume();
  reportProgress(blob.size, blob.size - position.bytes);
}
