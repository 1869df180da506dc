import { posix } from 'node:path';
import { type Facts, placeOf, sources, textOf } from '../facts.ts';
import { withStore } from '../frameworks/settings-state.ts';
import { type Guess, type Store, suspicion } from '../model.ts';
import { holdsFiles, inTree } from './state.ts';

const PATH = String.raw`\s*["'\`]([\w./-]+)["'\`]\s*[,)}\r\n]`;
const MAKES = String.raw`\b(?:mkdir(?:Sync|p(?:\.sync)?)?|makedirs|ensureDir(?:Sync)?|Mkdir(?:All)?)\(`;
const UPLOADS_TO = String.raw`\bmulter\(\s*\{\s*dest:|\bUPLOAD_FOLDER(?:["']\])?\s*=`;
/** A directory at a fixed relative path that the program creates or stores uploads in, or a log file. */
const WRITTEN = new RegExp(String.raw`(?:${MAKES}|${UPLOADS_TO}|(\w*FileHandler\())${PATH}`, 'g');
const PASSING = /^\.?(?:logs?|te?mp|cache|pids)$/;
const IGNORED = /^\/?(\.?tmp|temp)\/?\*?\r?$/gm;
const KEPT = /^(?:uploads?|media|attachments|storage|data)$/;

interface WrittenDirectories {
  readonly stores: readonly Store[];
  readonly scratch: readonly string[];
  readonly guesses: readonly Guess[];
}

/** Adds the directories that the program writes next to its code. Their names decide whether they are kept. */
export function withWrittenDirectories(
  facts: Facts,
  known: Omit<WrittenDirectories, 'guesses'>,
  addsStores: boolean,
): WrittenDirectories {
  const [stores, scratch] = [[...known.stores], [...known.scratch]];
  const guesses: Guess[] = [];
  const overlaps = (a: string, b: string): boolean => `${a}/`.startsWith(`${b}/`) || b.startsWith(`${a}/`);
  for (const { path, text } of sources(facts)) {
    for (const { 1: ofFile, 2: written = '', index } of text.matchAll(WRITTEN)) {
      const mount = inTree(ofFile === undefined ? written : posix.dirname(written));
      const taken = [...scratch, ...stores.flatMap((one) => one.mount ?? [])];
      if (mount === null || taken.some((one) => overlaps(one, mount))) continue;
      const [name, because] = [posix.basename(mount), `${placeOf(path, text, index)} writes there`];
      if (PASSING.test(name)) {
        scratch.push(mount);
        guesses.push(suspicion(`${mount}/ is writable, and is not kept`, because));
      } else if (
        addsStores &&
        KEPT.test(name) &&
        !holdsFiles(facts, mount) &&
        stores.every((one) => one.path !== name)
      ) {
        withStore({ stores, guesses }, { kind: 'files', path: name, mount, guess: because }, because);
      }
    }
  }
  // A library puts an upload there before the app moves it into a store, and no start shows that.
  const mounts = stores.flatMap(({ kind, mount }) => (kind === 'files' && mount) || []);
  for (const [, mount = ''] of mounts.length === 0 ? [] : (textOf(facts, '.gitignore') ?? '').matchAll(IGNORED)) {
    if ([...scratch, ...mounts].some((one) => overlaps(one, mount))) continue;
    scratch.push(mount);
    guesses.push(suspicion(`${mount}/ is writable, and is not kept`, '.gitignore names it'));
  }
  return { stores, scratch, guesses };
}
