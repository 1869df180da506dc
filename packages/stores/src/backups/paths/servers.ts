// Compares the PostgreSQL servers in a selection with the live ones, whose programs will start on the restored files.
import { basename, dirname } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { parseJsonOrNull, readPlainFileSync } from '@idunn/kernel';
import { z } from 'zod';
import { nameIn, pinBelow } from '../../exact/walk.ts';
import { isAt } from './ancestors.ts';
import { type ArchiveContents, type ContentsEntry, LEDGER_FILE, TEXT_LIMIT_BYTES, VERSION_FILE } from './contents.ts';
import { liveStatus, rawPathIn } from './live.ts';

/** The Compose driver records which image has used each server's directory last. */
const ledgerSchema = z.object({ postgresImages: z.record(z.string(), z.string()) });

/** The images by the path of their server's files, for the servers at or below `top`. */
function imagesIn(ledger: string | undefined, top: string): ReadonlyMap<string, string> {
  const images = Object.entries(ledgerSchema.safeParse(parseJsonOrNull(ledger ?? '')).data?.postgresImages ?? {});
  const byPath = images.map(([directory, image]) => [`${PROJECT_STORE.path}/${directory}`, image] as const);
  return new Map(byPath.filter(([path]) => isAt(top, path)));
}

function liveText(state: StateContract, path: string): string | undefined {
  const status = liveStatus(state, path);
  using parent = pinBelow(state.root, dirname(rawPathIn(state, path)));
  if (parent === null || status?.isFile() !== true || status.size > TEXT_LIMIT_BYTES) return undefined;
  return readPlainFileSync(String(nameIn(parent, basename(path))), { limitBytes: TEXT_LIMIT_BYTES })?.toString();
}

/** Why a live server could not use the selected files; `null` if it can, or if nothing shows its version any more. */
export function whyOtherServer(state: StateContract, top: string, entries: readonly ContentsEntry[]): string | null {
  const versions = entries.filter(({ path }) => basename(path) === VERSION_FILE);
  const [first] = versions;
  if (first === undefined) return null;
  const [ofBackup, live] = [first.text?.trim(), liveText(state, first.path)?.trim() ?? ''];
  if (/^[\d.]+$/.test(live) && live !== ofBackup)
    return `The backup has data of PostgreSQL ${ofBackup}, and ${live} runs now.`;
  // Since PostgreSQL 18, the official image has a directory for each version.
  const directories = [...imagesIn(liveText(state, LEDGER_FILE), top).keys()];
  const isMoved = directories.some((directory) => versions.every(({ path }) => dirname(path) !== directory));
  return isMoved ? `The backup has data of PostgreSQL ${ofBackup}, and the present server would not find it.` : null;
}

/** A deployment rebuilds the indexes if a new image sorts text differently. The restored files may predate that. */
export function serverWarnings({ entries }: ArchiveContents, state: StateContract, top: string): readonly string[] {
  const live = imagesIn(liveText(state, LEDGER_FILE), top);
  const earlier = [...imagesIn(entries.get(LEDGER_FILE)?.text, top)];
  if (earlier.every(([path, image]) => (live.get(path) ?? image) === image)) return [];
  return [
    'The image of PostgreSQL has changed since this backup. If the new one has another C library, its indexes of ' +
      'text are wrong now: run reindexdb --all in its container.',
  ];
}
