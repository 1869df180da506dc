// Finds upload directories in the source code. A trial may miss them, because it uploads nothing.
import { posix } from 'node:path';
import { type Facts, placeOf, sources, textOf } from '../facts.ts';
import { withStore } from '../frameworks/settings-state.ts';
import type { Store } from '../model.ts';
import { isWithin } from '../paths.ts';
import { type GuessedState, holdsFiles, inTree } from './state.ts';

const MAKES_DIRECTORY = String.raw`\b(?:mkdir(?:Sync|p(?:\.sync)?)?|makedirs|ensureDir(?:Sync)?|Mkdir(?:All)?)\(`;
const UPLOADS_TO = String.raw`\bmulter\(\s*\{\s*dest:|\bUPLOAD_FOLDER(?:["']\])?\s*=`;
const WRITTEN_PATH = new RegExp(
  String.raw`(?:${MAKES_DIRECTORY}|${UPLOADS_TO})\s*["'\`]([\w./-]+)["'\`]\s*[,)}\r\n]`,
  'g',
);
const DATA_DIRECTORY = /^(?:uploads?|media|attachments|storage|data)$/;
const IGNORED_TEMPORARY = /(?<=^\/?)(?:\.?tmp|temp)(?=\/?\*?\r?$)/gm;

const mountsOf = (stores: readonly Store[]): readonly string[] => stores.flatMap(({ mount }) => mount ?? []);
const isFree = (path: string, taken: readonly string[]): boolean =>
  !taken.some((other) => isWithin(other, path) || isWithin(path, other));

/** Adds the directories for uploads that the program has at fixed paths next to its code. */
export function withUploads(facts: Facts, known: GuessedState, scratch: readonly string[]): GuessedState {
  const state = { stores: [...known.stores], guesses: [...known.guesses] };
  for (const { path, text } of sources(facts)) {
    for (const { 1: written = '', index } of text.matchAll(WRITTEN_PATH)) {
      const mount = inTree(written) ?? '';
      const [name, guess] = [posix.basename(mount), `${placeOf(path, text, index)} writes there`];
      const isNew =
        isFree(mount, [...scratch, ...mountsOf(state.stores)]) && state.stores.every((store) => store.path !== name);
      if (DATA_DIRECTORY.test(name) && isNew && !holdsFiles(facts, mount))
        withStore(state, { kind: 'files', path: name, mount, guess }, guess);
    }
  }
  return state;
}

/** The directories in `.gitignore` where a library may put an upload, before the app moves it into a store. */
export function uploadScratch(facts: Facts, stores: readonly Store[], scratch: readonly string[]): readonly string[] {
  const mounts = mountsOf(stores.filter(({ kind }) => kind === 'files'));
  const ignored = new Set(mounts.length === 0 ? [] : textOf(facts, '.gitignore')?.match(IGNORED_TEMPORARY));
  return [...ignored].filter((path) => isFree(path, [...scratch, ...mounts]));
}
