// Finds upload directories in the source code. A trial may miss them, because it uploads nothing.
import { posix } from 'node:path';
import { type Facts, placeOf, sources, textOf } from '../facts.ts';
import { withStore } from '../frameworks/settings-state.ts';
import type { Store } from '../model.ts';
import { isWithin } from '../paths.ts';
import { type GuessedState, holdsFiles, inTree } from './state.ts';

const MAKES = String.raw`\b(?:mkdir(?:Sync|p(?:\.sync)?)?|makedirs|ensureDir(?:Sync)?|Mkdir(?:All)?)\(`;
const UPLOADS_TO = String.raw`\bmulter\(\s*\{\s*dest:|\bUPLOAD_FOLDER(?:["']\])?\s*=`;
const WRITTEN = new RegExp(String.raw`(?:${MAKES}|${UPLOADS_TO})\s*["'\`]([\w./-]+)["'\`]\s*[,)}\r\n]`, 'g');
const KEPT = /^(?:uploads?|media|attachments|storage|data)$/;
const IGNORED = /(?<=^\/?)(?:\.?tmp|temp)(?=\/?\*?\r?$)/gm;

const mountsOf = (stores: readonly Store[]): readonly string[] => stores.flatMap(({ mount }) => mount ?? []);
const isFree = (path: string, taken: readonly string[]): boolean =>
  !taken.some((one) => isWithin(one, path) || isWithin(path, one));

/** Adds the directories for uploads that the program has at fixed paths next to its code. */
export function withUploads(facts: Facts, known: GuessedState, scratch: readonly string[]): GuessedState {
  const state = { stores: [...known.stores], guesses: [...known.guesses] };
  for (const { path, text } of sources(facts)) {
    for (const { 1: written = '', index } of text.matchAll(WRITTEN)) {
      const mount = inTree(written) ?? '';
      const [name, guess] = [posix.basename(mount), `${placeOf(path, text, index)} writes there`];
      const isNew =
        isFree(mount, [...scratch, ...mountsOf(state.stores)]) && state.stores.every((one) => one.path !== name);
      if (KEPT.test(name) && isNew && !holdsFiles(facts, mount))
        withStore(state, { kind: 'files', path: name, mount, guess }, guess);
    }
  }
  return state;
}

/** The directories in `.gitignore` where a library may put an upload, before the app moves it into a store. */
export function uploadScratch(facts: Facts, stores: readonly Store[], scratch: readonly string[]): readonly string[] {
  const mounts = mountsOf(stores.filter(({ kind }) => kind === 'files'));
  const ignored = new Set(mounts.length === 0 ? [] : textOf(facts, '.gitignore')?.match(IGNORED));
  return [...ignored].filter((path) => isFree(path, [...scratch, ...mounts]));
}
