import assert from 'node:assert/strict';
import { parse } from 'smol-toml';
import { proposeWithParts } from '../compose/translate.ts';
import type { Wishes } from '../model.ts';
import { filesOf } from '../write/files.ts';
import { factsOf, IMAGE, NODE, WISHES } from './declared.ts';
import { doubtsOf, type Files } from './proposed.ts';

export async function translated(files: Files, untracked: Files = {}, wishes: Partial<Wishes> = {}) {
  const facts = await factsOf(files, untracked);
  const answer = proposeWithParts(facts, { ...WISHES, ...wishes });
  assert.ok(answer.ok && answer.value.kind !== 'static', JSON.stringify(answer));
  const app = answer.value;
  const all = [app, ...(app.parts ?? [])].map(
    (one) => [one.target, filesOf(one, facts, { stateRoot: '/s', port: 1 })] as const,
  );
  const parsed = all.map(([name, { recipe, binding }]) => {
    const tables = parse(binding) as { source: { fallback?: { recipe: string } } };
    return [name, { ...tables, recipe: parse(tables.source.fallback?.recipe ?? recipe) }];
  });
  return {
    app,
    services: JSON.parse(JSON.stringify(Object.fromEntries(parsed))),
    said: JSON.stringify([all, app.doubts, app.guesses, app.asked]),
    doubts: doubtsOf(app),
    blocking: doubtsOf({ doubts: app.doubts.filter(({ isBlocking }) => isBlocking) }),
  };
}
export const compose = (...lines: string[]): Files => ({ 'compose.yml': `services:\n  ${lines.join('\n  ')}\n` });
export const BUILT = { ...NODE, Dockerfile: IMAGE };
export const DATABASE = 'db: { image: "mysql:8" }';
export const LOGIN = 'environment: [URL=mysql://a:b@db/c]';
