import assert from 'node:assert/strict';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { commandsOf, type Fence, fencesOf, pages } from '../../proofs/lib/manual/blocks.ts';
import { CHAPTERS } from '../../proofs/lib/manual/chapters.ts';
import { FOLLOWED, NOT_RUN, OWN_TOOLS } from '../../proofs/lib/manual/elsewhere.ts';
import { blocksFor } from '../../proofs/lib/manual/step.ts';
import { ROOT } from './lib/repository.ts';
import { type Command, commandLine } from './lib/surface/commands.ts';
import { imported } from './lib/surface/files.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const placeOf = ({ page, line }: Fence): string => `${page}:${line}`;
const fences = pages().flatMap((page) => fencesOf(page));
const steps = Object.values(CHAPTERS).flat();
const listed = [...steps, ...OWN_TOOLS, ...NOT_RUN];

const hidesCommands = (fence: Fence): boolean =>
  fence.language === '' ||
  (fence.file === undefined &&
    commandsOf(fence).length === 0 &&
    (/^(?:sh|console|bash|shell|zsh)$/.test(fence.language) ||
      /^ *(?:\w*\$ \w|(?:sudo|idunn|npm|npx|curl|git) )/.test(fence.text)));

test('a block with commands is fenced as sh or console, and every block has a language', () => {
  const hidden = [
    '```\nx\n```',
    '```bash\nls\n```',
    '```text\n$ ls\n```',
    '```text\nidunn up a\n```',
    '```console\nls\n```',
  ];
  assert.deepEqual(
    hidden.map((text) => fencesOf('', text).some(hidesCommands)),
    hidden.map(() => true),
  );
  assert.deepEqual(fences.filter(hidesCommands).map(placeOf), []);
});

test('every command block is run by a test, or is listed with its reason', () => {
  const followed = FOLLOWED.flatMap(({ page, takes }) =>
    takes === 'console' ? fencesOf(page).filter(({ language }) => language === takes) : blocksFor({ page, ...takes }),
  );
  const covered = new Set([...followed, ...listed.flatMap(blocksFor)].map(placeOf));
  const blocks = fences.filter((fence) => commandsOf(fence).length > 0).map(placeOf);
  assert.ok(blocks.length > 90);
  assert.deepEqual(
    blocks.filter((place) => !covered.has(place)),
    [],
    'give each a step in proofs/lib/manual: see docs/contributing/writing.md',
  );
});

test('each step means one block, and each test that is named is there', () => {
  assert.deepEqual(
    listed.filter((one) => blocksFor(one).length !== 1).map(({ page, begins }) => `${page}: ${begins}`),
    [],
  );
  assert.deepEqual(
    [...FOLLOWED, ...OWN_TOOLS].filter(({ by }) => !existsSync(join(ROOT, by))),
    [],
  );
});

const typed = fences.flatMap((fence) => commandsOf(fence).map(({ text }) => ({ place: placeOf(fence), text })));

/** What a reader puts in the place of a word that the parser would refuse. */
const FILLED: readonly (readonly [RegExp, string])[] = [
  [/"\$\(git rev-parse HEAD\)"|"\$COMMIT"|\bCOMMIT\b|\b[\da-f]{8}…/g, 'a'.repeat(40)],
  [/\$DIGEST/g, 'a'.repeat(64)],
];

/** The words after each `idunn` of a shell line. */
function idunnWords(line: string): readonly string[][] {
  const filled = FILLED.reduce((text, [from, to]) => text.replace(from, to), line);
  return [
    ...filled.matchAll(/(?:^(?:\w+=\S+ |sudo |npx |ssh \S+ )?|[|(&] ?)idunn ((?:"[^"]*"|'[^']*'|[^|<>)&])+)/g),
  ].map(([, rest = '']) => [...rest.matchAll(/(["'])(.*?)\1|\S+/g)].map(([word, , quoted]) => quoted ?? word));
}

const wholeFleet = await imported<(words: readonly string[]) => string[]>('cli/src/run.ts', 'wholeFleet');

const withService = await imported<(idunn: Command, environment: object, words: string[]) => Promise<string[]>>(
  'cli/src/program/infer.ts',
  'withService',
);

/** The reader's repository, from which a command takes its service. */
const directory = mkdtempSync(join(tmpdir(), 'idunn-manual-'));
after(() => rmSync(directory, { recursive: true }));
for (const inner of ['.git', 'deployment/idunn']) mkdirSync(join(directory, inner), { recursive: true });
writeFileSync(join(directory, 'deployment/idunn/recipe.toml'), 'target = "notes"');

/** What the parser of `idunn` says against the words; nothing acts. */
async function objection(words: readonly string[]): Promise<string | null> {
  const disarm = (command: Command): void => {
    command.configureOutput({ writeOut: () => {}, writeErr: () => {} });
    if (command.commands.length === 0) command.action(() => {});
    command.commands.forEach(disarm);
  };
  const parser = await commandLine();
  disarm(parser);
  // --host is taken off before the parser sees the words.
  const own = words.includes('--host') ? words.toSpliced(words.indexOf('--host'), 2) : words;
  const argv = wholeFleet(own);
  return withService(parser, { argv, directory, err: { write: () => {} } }, argv)
    .then((full) => parser.parseAsync(full, { from: 'user' }))
    .then(() => null, String);
}

test('the parser of idunn takes every command of the manual', async () => {
  assert.match((await objection(['up', 'notes', '--no-such'])) ?? '', /unknown option/);
  const calls = typed.flatMap(({ place, text }) => idunnWords(text).map((words) => ({ place, words })));
  assert.ok(calls.length > 150, `${calls.length} commands`);
  const said = await Promise.all(calls.map(async (call) => ({ ...call, objection: await objection(call.words) })));
  assert.deepEqual(
    said.filter((call) => call.objection !== null),
    [],
  );
});

test('every script, suite, proof and test file that a command names is there', () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
  const namesAfter = (script: string, text: string): readonly string[] =>
    text.split(`npm run ${script} -- `)[1]?.match(/(?<=^| )[a-z][\w-]*/g) ?? [];
  const missing = typed.flatMap(({ place, text }) =>
    [
      ...(text.match(/(?<=npm run )\S+/g) ?? []).filter((name) => !(name in scripts)),
      ...namesAfter('verify', text).filter((name) => !read('scripts/lib/suites.mjs').includes(`name: '${name}'`)),
      ...namesAfter('proof', text).filter((name) => !existsSync(join(ROOT, `proofs/${name}.proof.ts`))),
      ...(text.match(/\S+\.test\.ts/g) ?? []).filter((file) => globSync(file, { cwd: ROOT }).length === 0),
    ].map((name) => `${place}: ${name}`),
  );
  assert.deepEqual(missing, []);
});
