import { randomUUID } from 'node:crypto';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { readPlainFileSync } from '@idunn/kernel';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { z } from 'zod';
import { syncDirectory, writeDraft } from './claim-file.ts';

export const MARKER_FILE = `${OWN_FILES}state.json`;
const LARGEST_MARKER_BYTES = 1_048_576;

const storeNoteSchema = z.object({
  /** For a file store: the directory's identity, whether it was a mount point, and a few names in it. */
  directory: z.exactOptional(
    z.object({ identity: z.string(), isMount: z.boolean(), names: z.array(z.string().regex(/^[^/\0]+$/)) }),
  ),
  /** For a database: the file's identity. */
  file: z.exactOptional(z.string()),
});
export type StoreNote = z.infer<typeof storeNoteSchema>;

const markerSchema = z.object({
  schema: z.literal('idunn.state-marker/v1'),
  id: z.string().regex(/^[\w-]{1,64}$/),
  /** The stores that had content, by their path. */
  stores: z.record(z.string(), storeNoteSchema),
  /**
   * The root directory's identity and the claim's epoch while the program runs. Both differ for another start or a
   * copy.
   */
  run: z.exactOptional(z.string()),
});
export type StateMarker = z.infer<typeof markerSchema>;

/** Reads a root's marker. Returns `null` if there is none, or a malformed one. Throws if it cannot be read. */
export function readMarker(root: string): StateMarker | null {
  const bytes = readPlainFileSync(join(root, MARKER_FILE), { limitBytes: LARGEST_MARKER_BYTES });
  try {
    return bytes === null ? null : markerSchema.parse(JSON.parse(bytes.toString('utf8')));
  } catch {
    return null;
  }
}

/** Writes the marker atomically and durably. Returns its id, which is new if `known` is `null`. */
export function writeMarker(root: string, known: string | null, stores: StateMarker['stores'], run?: string): string {
  const id = known ?? `state-${randomUUID().replaceAll('-', '').slice(0, 16)}`;
  const file = join(root, MARKER_FILE);
  const marker: StateMarker = { schema: 'idunn.state-marker/v1', id, stores, ...(run !== undefined && { run }) };
  writeDraft(`${file}.draft`, `${JSON.stringify(marker)}\n`);
  renameSync(`${file}.draft`, file);
  syncDirectory(root);
  return id;
}

/** Clears the marker's notes after Idunn itself has swapped the stores. */
export function forgetStores(root: string): void {
  const marker = readMarker(root);
  if (marker !== null) writeMarker(root, marker.id, {});
}
