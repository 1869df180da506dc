import { createHash } from 'node:crypto';
import { resolve } from 'node:path';
import { type Answer, type ArtifactRequest, answered, declined } from '@idunn/client';
import type { Context } from '../context.ts';
import { artifactFile, type LocalArtifact } from '../edge/artifact-file.ts';
import { bytes } from '../render/format.ts';
import { printable } from '../render/print.ts';
import type { ArtifactWord } from './artifact-option.ts';

/**
 * Identifies each `--artifact` by its digest. Local files are uploaded for `target`, or only read if `target` is
 * `null`.
 */
export async function broughtArtifacts(
  context: Context,
  words: readonly ArtifactWord[],
  target: string | null,
): Promise<Answer<ArtifactRequest[]>> {
  const brought: ArtifactRequest[] = [];
  for (const word of words) {
    if (!('path' in word)) {
      brought.push(word);
      continue;
    }
    try {
      const file = await artifactFile(resolve(context.environment.directory, word.path));
      const sha256 = await (target === null ? digestOf(file) : send(context, target, word, file));
      if (!sha256.ok) return sha256;
      brought.push({ id: word.id, sha256: sha256.value, url: null });
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const remedy = 'Name a file or directory of this machine that you may read.';
      return declined('prebuilt-unusable', `artifact ${word.id} cannot be read: ${error.message}`, remedy);
    }
  }
  return answered(brought);
}

async function digestOf({ content }: LocalArtifact): Promise<Answer<ArtifactRequest['sha256']>> {
  const hash = createHash('sha256');
  for await (const chunk of content()) hash.update(chunk);
  return answered(`sha256:${hash.digest('hex')}` as const);
}

/** The client computes the digest, so the deployment uses exactly the bytes that were read here, or fails. */
async function send(
  { client, environment, json }: Context,
  target: string,
  { id, path }: { readonly id: string; readonly path: string },
  file: LocalArtifact,
): Promise<Answer<ArtifactRequest['sha256']>> {
  const hash = createHash('sha256');
  async function* content(): AsyncGenerator<Buffer> {
    for await (const chunk of file.content()) {
      hash.update(chunk);
      yield chunk;
    }
  }
  const size = file.bytes === null ? '' : ` (${bytes(file.bytes)})`;
  if (!json) environment.err.write(`Uploading ${printable(path)}${size} as artifact ${id}.\n`);
  const kept = await client.uploadArtifact(target, content(), file.bytes ?? 0);
  return kept.ok ? answered(`sha256:${hash.digest('hex')}` as const) : kept;
}
