import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Key, keysOf, type Schema } from './reference-keys.ts';

/** What scripts/meanings says of one file: its introduction, and a text for each key. */
export interface Meanings {
  readonly introduction: string;
  readonly byKey: ReadonlyMap<string, string>;
}

export function meaningsOf(file: string): Meanings {
  const text = readFileSync(join(import.meta.dirname, `../meanings/${file}.md`), 'utf8');
  const [introduction = '', list = ''] = text.split('\n\n## Keys\n');
  const lines = [...list.matchAll(/^- `(\S+)`: (.+)$/gm)];
  return { introduction, byKey: new Map(lines.map(([, path = '', meaning = '']) => [path, meaning])) };
}

const LEFT_OUT: Readonly<Record<string, RegExp>> = {
  // The page explains placeholders once.
  recipe: /\[\]\.slot$/,
  // These are parsed only so that Idunn can refuse them by name.
  binding: /^(?:trust|route\.configuration)\b/,
  fleet: /^profiles\.NAME\.placement\b/,
  // The page refers to fleet.toml for these.
  agent: /^(?:containers|nomad|haproxy|nginx|checker|registry)\b/,
};

export const listedKeys = (file: string, schema: Schema = {}): readonly Key[] =>
  keysOf(schema).filter(({ path }) => !LEFT_OUT[file]?.test(path));

/** The meanings of a published schema, such as `ladder-v1.json`, go by its name without the version. */
export const withoutVersion = (file: string): string => file.replace(/-v\d.*/, '');
