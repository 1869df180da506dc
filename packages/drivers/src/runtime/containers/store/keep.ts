import { buffer } from 'node:stream/consumers';
import { type Digest, messageOf, type Outcome, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { tarEntries } from '@idunn/release/tar';
import { z } from 'zod';
import type { ContainerEngine } from '../engine.ts';
import { engineFiles } from './engine-files.ts';
import type { ArchiveFile, ImageStore } from './store.ts';
import { IncompleteLayer } from './unmapped-files.ts';

/**
 * Copies an image into the store. Returns `read` if the container engine's files could be read directly, and `saved` if
 * all layers had to be exported.
 */
export async function keepImage(
  engine: ContainerEngine,
  store: Pick<ImageStore, 'keep'>,
  id: Digest,
  signal: AbortSignal,
): Promise<Outcome<'read' | 'saved'>> {
  try {
    const root = await engine.storeDirectory();
    const files = root === null ? null : await engineFiles(root, id);
    if (files !== null) {
      await store.keep(id, files, signal);
      return ok('read');
    }
  } catch (error) {
    if (signal.aborted) return refused(refusal('work-aborted', messageOf(error)));
    // Other errors fall back to an export. This one does not, because an export would lack the same files.
    if (error instanceof IncompleteLayer) return refused(refusal('image-unusable', error.message));
  }
  const saved = await engine.download(`/images/${id}/get`, signal, (tar) => store.keep(id, savedFiles(tar), signal));
  return saved.ok ? ok('saved') : saved;
}

const manifestSchema = z.array(z.object({ Config: z.string(), Layers: z.array(z.string()).nullish() })).min(1);

/** The files of an export. Throws at its end if it is not whole: containerd's store skips missing layers silently. */
export async function* savedFiles(tar: AsyncIterable<Uint8Array>): AsyncGenerator<ArchiveFile> {
  const names = new Set<string>();
  let manifest = Buffer.alloc(0);
  for await (const entry of tarEntries(tar)) {
    const { name, type, linkname } = entry.header;
    const hex = /^blobs\/sha256\/([0-9a-f]{64})$/.exec(name)?.[1];
    names.add(name);
    if (name === 'manifest.json') {
      const bytes = await buffer(entry);
      manifest = bytes;
      yield { name, digest: null, content: () => [bytes] };
    } else if (type === 'symlink') yield { name, link: linkname ?? '' };
    else if (type === 'file')
      yield { name, digest: hex ? `sha256:${hex}` : null, content: () => entry as AsyncIterable<Buffer> };
  }
  const images = manifestSchema.safeParse(parseJsonOrNull(manifest.toString())).data;
  const missing = images?.flatMap(({ Config, Layers }) => [Config, ...(Layers ?? [])]).find((one) => !names.has(one));
  if (images === undefined || missing !== undefined) throw new Error(`its export lacks ${missing ?? 'the image'}`);
}
