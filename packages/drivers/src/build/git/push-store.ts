import { randomUUID } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { decodeJson } from '@idunn/kernel/text';
import { makeDirectory, namesIn, readIfThere, unlinkIfThere } from '@idunn/system/files';
import { z } from 'zod';

const INDEX = 'index.json';
const commitId = z.string().regex(/^[0-9a-f]{40}(?:[0-9a-f]{24})?$/);
const indexSchema = z.object({
  schema: z.literal('idunn.pushes/v1'),
  /** In arrival order. Each pack may depend on objects in earlier ones. */
  packs: z.array(z.string().regex(/^[0-9a-f-]{36}\.pack$/)),
  /** Newest first. Each commit is stored with its whole history. */
  commits: z.array(commitId),
  /** The newest commit that was pushed for deployment, or that came with the service from another machine. */
  head: commitId.nullable(),
  /** The tags of the last push, in the form of `PUSHED_TAG`. Only a Compose project has any. */
  tags: z.array(z.string()).optional(),
});
export type PushIndex = z.infer<typeof indexSchema>;

export const NOTHING_PUSHED: PushIndex = { schema: 'idunn.pushes/v1', packs: [], commits: [], head: null };

/**
 * Stores one target's pushed commits, which no origin could restore. The daemon keeps their packs as opaque bytes. A
 * pack is committed once the index names it (I6).
 */
export class PushStore {
  /** The paths of the files being received. Any other file that no index names was left by a crashed daemon. */
  static readonly #arriving = new Set<string>();
  readonly directory: string;
  constructor(directory: string) {
    this.directory = directory;
  }

  async index(): Promise<Outcome<PushIndex>> {
    const text = await readIfThere(join(this.directory, INDEX));
    if (text === null) return ok(NOTHING_PUSHED);
    const decoded = decodeJson(text);
    const parsed = indexSchema.safeParse('value' in decoded ? decoded.value : null);
    return parsed.success ? ok(parsed.data) : this.damaged(`${INDEX} cannot be read`);
  }

  /** The total size of the indexed packs. A missing pack is reported when it is needed. */
  async keptBytes(): Promise<number> {
    const index = await this.index();
    const packs = index.ok ? index.value.packs : [];
    const found = await Promise.all(packs.map((pack) => stat(join(this.directory, pack)).catch(() => null)));
    return found.reduce((sum, file) => sum + (file?.size ?? 0), 0);
  }

  damaged(why: string): Outcome<never> {
    const remedy = `Delete ${this.directory}, and push again. Sealed releases are not affected.`;
    return refused(
      refusal('pushes-damaged', `The pushed commits in ${this.directory} are damaged: ${why}.`, { remedy }),
    );
  }

  /** Writes a pack to disk and passes its name to `use`. The pack is kept only if the index names it afterwards. */
  async withPack<T>(bytes: AsyncIterable<Uint8Array>, use: (pack: string) => Promise<T>): Promise<T> {
    const pack = `${randomUUID()}.pack`;
    const file = join(this.directory, pack);
    PushStore.#arriving.add(file);
    try {
      await makeDirectory(this.directory);
      await pipeline(bytes, createWriteStream(file, { flags: 'wx', mode: 0o600, flush: true }));
      return await use(pack);
    } finally {
      PushStore.#arriving.delete(file);
    }
  }

  async save(index: PushIndex): Promise<Outcome<'saved'>> {
    const written = await replaceFile(join(this.directory, INDEX), `${JSON.stringify(index)}\n`);
    if (written.kind === 'durable') return ok('saved');
    return refused(refusal('release-write-failed', `Keeping the pushed commit failed: ${written.because}.`));
  }

  /** Deletes the packs that the index does not name. No `save` may run concurrently. */
  async sweep(): Promise<void> {
    const index = await this.index();
    if (!index.ok) return;
    for (const name of await namesIn(this.directory)) {
      const file = join(this.directory, name);
      if (name !== INDEX && !index.value.packs.includes(name) && !PushStore.#arriving.has(file)) {
        await unlinkIfThere(file);
      }
    }
  }
}
