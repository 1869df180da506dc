// Compares the PostgreSQL servers in a selection with the live ones, whose programs will start on the restored files.
import { basename, dirname } from 'node:path';
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { parseJsonOrNull, readPlainFileSync } from '@idunn/kernel';
import { z } from 'zod';
import { nameIn, pinBelow } from '../../exact/walk.ts';
import { isAt } from './ancestors.ts';
import { type ArchiveContents, type ContentsEntry, LEDGER_FILE, TEXT_LIMIT_BYTES, VERSION_FILE } from './contents.ts';
import { liveStatus, rawPathIn } from './live.ts';

/** An id that no image has. Files that it has used may have any sort order. */
export const UNKNOWN_IMAGE = `sha256:${'0'.repeat(64)}`;

export const serverImagesSchema = z.record(z.string(), z.string());
export type ServerImages = Readonly<z.infer<typeof serverImagesSchema>>;

/** The Compose driver records which image has used each server's directory last, and where a rebuild has failed. */
const ledgerSchema = z.object({
  postgresImages: serverImagesSchema.default({}),
  wrongIndexes: z.record(z.string(), z.unknown()).default({}),
});
type Ledger = z.infer<typeof ledgerSchema>;

const ledgerIn = (text: string | undefined): Ledger =>
  ledgerSchema.safeParse(parseJsonOrNull(text ?? '')).data ?? ledgerSchema.parse({});

const pathOf = (directory: string): string => `${PROJECT_STORE.path}/${directory}`;

/** The directories of the servers at or below `top`. */
const serversIn = ({ postgresImages }: Ledger, top: string): string[] =>
  Object.keys(postgresImages).filter((directory) => isAt(top, pathOf(directory)));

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
  const directories = serversIn(ledgerIn(liveText(state, LEDGER_FILE)), top).map(pathOf);
  const isMoved = directories.some((directory) => versions.every(({ path }) => dirname(path) !== directory));
  return isMoved ? `The backup has data of PostgreSQL ${ofBackup}, and the present server would not find it.` : null;
}

/**
 * The image that has used each selected server's files last, by the server's directory in the data. The next start
 * compares it with the present one, and rebuilds the indexes if the two sort text differently.
 */
export function imagesOfRestored({ entries }: ArchiveContents, state: StateContract, top: string): ServerImages {
  const ofBackup = ledgerIn(entries.get(LEDGER_FILE)?.text);
  const directories = [ofBackup, ledgerIn(liveText(state, LEDGER_FILE))].flatMap((ledger) => serversIn(ledger, top));
  const imageOf = (directory: string): string | undefined =>
    directory in ofBackup.wrongIndexes ? undefined : ofBackup.postgresImages[directory];
  return Object.fromEntries(directories.map((directory) => [directory, imageOf(directory) ?? UNKNOWN_IMAGE]));
}

/** The text of the live ledger with these images. A rebuild that has failed on the replaced files is due again. */
export function ledgerWith(state: StateContract, images: ServerImages): string {
  const text = liveText(state, LEDGER_FILE);
  const live = ledgerIn(text);
  const postgresImages = { ...live.postgresImages, ...images };
  const rebuilds = Object.entries(live.wrongIndexes).map(([directory, rebuild]): [string, unknown] => [
    directory,
    directory in images ? { ...Object(rebuild), hasFailed: false } : rebuild,
  ]);
  const wrongIndexes = rebuilds.length > 0 && { wrongIndexes: Object.fromEntries(rebuilds) };
  return `${JSON.stringify({ ...Object(parseJsonOrNull(text ?? '')), postgresImages, ...wrongIndexes })}\n`;
}
