import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT, readRepository } from './lib/repository.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const sources = [...readRepository().files.values()];
const pages = globSync(['*.md', 'docs/**/*.md', '{packages,examples}/*/README.md'], { cwd: ROOT }).map((path) => ({
  path,
  text: read(path),
}));

test('docs/contributing/faults.md lists every fault code that the repository uses', () => {
  const listed = new Set(read('docs/contributing/faults.md').match(/(?<=^\| )F\d+/gm));
  const used = [...sources, ...pages].flatMap(({ path, text }) =>
    (text.match(/(?<![%+/])\bF[1-9]\d?\b/g) ?? []).map((code) => ({ path, code })),
  );
  assert.ok(used.length > 100);
  assert.deepEqual(
    used.filter(({ code }) => !listed.has(code)),
    [],
  );
});

test('user docs and printed texts state a fact, not the code of a fault or invariant', () => {
  const forUsers = [
    ...pages.filter(({ path }) => /^(?:README|docs\/(?!contributing\/(?:faults|proofs)))/.test(path)),
    ...sources
      .filter(({ role, room }) => role === 'product' && room !== 'simulator')
      .flatMap(({ path, literals }) => literals.map(({ text }) => ({ path, text }))),
  ];
  assert.deepEqual(
    forUsers.filter(({ text }) => /\b[FI][1-9]\d?\b/.test(text)).map(({ path }) => path),
    [],
  );
});

const citesPrivateDocument = (line: string): boolean =>
  /\b[Ss]ections? \d|§|\(design\b|\b[Tt]he design\b|\b[Ss]eed [A-E]\b/.test(line) && !/RFC \d|WHATWG/.test(line);

test('no comment cites a document outside the repository, public standards apart', () => {
  assert.ok(['(section 6)', '(design, "The house")', 'as seed A says'].every(citesPrivateDocument));
  const lines = sources.flatMap(({ path, comments }) => comments.split('\n').map((line) => `${path}: ${line.trim()}`));
  assert.deepEqual(lines.filter(citesPrivateDocument), []);
});
