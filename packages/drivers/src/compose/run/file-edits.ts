// Keeps what containers write to the uploads that lie only in memory, such as a key that an installer adds to `.env`
// (D1). The data gets only the changed variables, so no backup holds a secret that the operator has stored.
import { existsSync, watch } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { digestBytes, isErrno, messageOf, type Outcome, ok, parseJsonOrNull, replaceFile, Turns } from '@idunn/kernel';
import { makeDirectory, namesIn, placePrivate } from '@idunn/system/files';
import { z } from 'zod';
import type { ComposeContext } from '../context.ts';
import { type ProjectPlacement, privateDirectory, projectName } from '../names.ts';
import { assignmentsIn, withAssignments, writtenValueOf } from '../read/env-file.ts';
import { isEnvFile } from '../read/paths.ts';
import { uploadFile, uploadsDirectory } from './storage.ts';
import { readStored, updateStored } from './stored.ts';

/** Every byte is one character, so a file that is no UTF-8 stays as it is. */
const BYTES = 'latin1';
/** The only part of a file that is no env file. */
const WHOLE_FILE = '';

/** `replaces` is the digest of the operator's text of that part. `null` stands for a part that is not there. */
const editSchema = z.object({ replaces: z.string().nullable(), text: z.string().nullable() });
/** By the path in the tree, and then by the part. */
const editsSchema = z.record(z.string(), z.record(z.string(), editSchema));
/** A mounted file: its data directory, its path, the operator's text, and the text whose edits were saved last. */
const originSchema = z.object({ data: z.string(), inTree: z.string(), given: z.string(), saved: z.string() });

type Edits = Readonly<Record<string, z.infer<typeof editSchema>>>;
type InMemory = Pick<ProjectPlacement, 'privateDirectory'>;

const turns = new Turns();
const editsFile = ({ data }: Pick<ProjectPlacement, 'data'>): string => join(data, 'edits.json');
const originsDirectory = ({ privateDirectory }: InMemory): string => join(privateDirectory, 'origins');
const digestOf = (text: string | undefined): string | null => (text === undefined ? null : digestBytes(text));

const partsOf = (inTree: string, text: string): ReadonlyMap<string, string> =>
  isEnvFile(inTree) ? assignmentsIn(text) : new Map([[WHOLE_FILE, text]]);

function editsBetween(inTree: string, given: string, written: string): Edits {
  const [before, after] = [partsOf(inTree, given), partsOf(inTree, written)];
  // A program may quote every line anew when it saves. That is no edit, or the data would get the operator's secrets.
  const meaningOf = (text: string | undefined) => (text && isEnvFile(inTree) ? writtenValueOf(text) : text);
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (part) => meaningOf(before.get(part)) !== meaningOf(after.get(part)),
  );
  return Object.fromEntries(
    changed.map((part) => [part, { replaces: digestOf(before.get(part)), text: after.get(part) ?? null }]),
  );
}

/** The upload with the containers' edits. If the operator has since changed the same variable, that value wins. */
export async function withEdits(placement: ProjectPlacement, inTree: string, content: Buffer): Promise<Buffer> {
  const given = content.toString(BYTES);
  const parts = partsOf(inTree, given);
  const unsaved = (await unsavedFiles(placement)).findLast(({ origin }) => origin.inTree === inTree);
  const edits = Object.entries(unsaved?.edits ?? (await readStored(editsFile(placement), editsSchema))[inTree] ?? {});
  const texts = new Map(
    edits.flatMap(([part, { replaces, text }]) => (replaces === digestOf(parts.get(part)) ? [[part, text]] : [])),
  );
  return Buffer.from(isEnvFile(inTree) ? withAssignments(given, texts) : (texts.get(WHOLE_FILE) ?? given), BYTES);
}

/** Whether an earlier Idunn has placed a mounted file. Such a file may stay mounted through many deployments. */
export const lacksOrigins = async (place: InMemory): Promise<boolean> =>
  (await namesIn(uploadsDirectory(place))).some((name) => !hasOrigin(place, name));

const hasOrigin = (place: InMemory, file: string): boolean => existsSync(join(originsDirectory(place), basename(file)));

/** Notes the origins of the files that an earlier Idunn has placed, so that their edits are saved too. */
export async function adoptUploads(placement: ProjectPlacement, uploads: ReadonlyMap<string, Buffer>): Promise<void> {
  for (const [inTree, content] of uploads) {
    const file = uploadFile(placement, inTree, content);
    if (existsSync(file) && !hasOrigin(placement, file))
      await noteOrigin(placement, file, { inTree, given: content, placed: content });
  }
}

/** Notes where a mounted file comes from, so that `saveEdits` can tell what a container has changed. */
export async function noteOrigin(
  placement: ProjectPlacement,
  file: string,
  { inTree, given, placed }: { readonly inTree: string; readonly given: Buffer; readonly placed: Buffer },
): Promise<void> {
  if (placement.isCopy) return;
  await makeDirectory(originsDirectory(placement));
  const origin = { data: placement.data, inTree, given: given.toString(BYTES), saved: placed.toString(BYTES) };
  await placePrivate(join(originsDirectory(placement), basename(file)), JSON.stringify(origin));
}

/** The mounted files with edits that the data lacks, in the order in which they were written. */
async function unsavedFiles(place: InMemory) {
  const unsaved = [];
  for (const name of await namesIn(uploadsDirectory(place))) {
    const [file, originFile] = [join(uploadsDirectory(place), name), join(originsDirectory(place), name)];
    const origin = originSchema.safeParse(parseJsonOrNull(await textOf(originFile, 'utf8'))).data;
    const written = await textOf(file, BYTES);
    // A program that saves a file first empties it.
    if (origin === undefined || written === '' || written === origin.saved) continue;
    const [edits, { mtimeMs }] = [editsBetween(origin.inTree, origin.given, written), await stat(file)];
    unsaved.push({ origin, originFile, written, edits, mtimeMs });
  }
  return unsaved.toSorted((one, other) => one.mtimeMs - other.mtimeMs);
}

/**
 * Saves the edits in the data. Returns why that failed, as on a full disk, or `null`. After a failure no mounted file
 * may be deleted, because only those files have the edits.
 */
export const saveEdits = (place: InMemory): Promise<string | null> =>
  turns
    .take(place.privateDirectory, async () => {
      for (const { origin, originFile, written, edits } of await unsavedFiles(place)) {
        const own = { [origin.inTree]: edits };
        await updateStored(editsFile(origin), editsSchema, { isCopy: false }, (all) => ({ ...all, ...own }));
        await replaceFile(originFile, JSON.stringify({ ...origin, saved: written }), 'process');
      }
    })
    .then(() => null, messageOf);

/** Saves a live project's edits, also while it is down. Returns the sentences of the incident `edits-not-saved`. */
export async function saveProjectEdits(context: ComposeContext, target: string): Promise<Outcome<readonly string[]>> {
  const why = await saveEdits({ privateDirectory: privateDirectory(context, projectName(context, target)) });
  return ok(why === null ? [] : [`What a container of ${target} wrote to a stored file is only in memory (${why}).`]);
}

/** A file that is gone counts as empty. */
const textOf = (file: string, encoding: BufferEncoding): Promise<string> =>
  readFile(file, encoding).catch((error: unknown) => (isErrno(error, 'ENOENT') ? '' : Promise.reject(error)));

/**
 * Saves each edit at once, so that a power cut loses none and each backup has it. It goes on until the signal.
 * The daemon's regular `saveProjectEdits` repeats and reports a save that fails.
 */
export async function followEdits(
  placement: ProjectPlacement,
  signal: AbortSignal,
  onFault: (fault: unknown) => void,
): Promise<void> {
  if ((await namesIn(uploadsDirectory(placement))).length === 0 || signal.aborted) return;
  const save = (): void => void saveEdits(placement);
  watch(uploadsDirectory(placement), { signal, persistent: false }, save).on('error', onFault);
  save();
}
