// Follows the tutorial, and then the guide on Compose, which goes on with the same project. There is no server, so
// the test leaves out `setup` and the domain. tutorial.test.ts has both.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { atTerminal, composeFleet, type Project, projectAt } from './lib/compose-project.ts';
import { type Block, blocksOf } from './lib/page.ts';

const skip = await enterComposeHost();

type Command = Extract<Block, { kind: 'command' }>;

const TUTORIAL = 'docs/tutorial/first-service.md';
const IDENTITY = ['-c', 'user.name=Reader', '-c', 'user.email=reader@example.org'];

const blocksIn = async (page: string): Promise<Block[]> =>
  blocksOf(await readFile(new URL(`../../${page}`, import.meta.url), 'utf8'));

/** Times, sizes and ids differ from run to run, and the widths of columns with them. */
const general = (text: string): string =>
  text
    .replaceAll(/ y$|just now| ago|\b[\da-f]{7,}\b|\d[\d.:-]*(?: (?:m?s|min|(?:[KM]i)?B|bytes)\b)?/gm, '')
    .replaceAll(/ +/g, ' ');

/** Types one command, and returns its output. */
async function type(project: Project, { words: [program, ...words], code }: Command): Promise<string> {
  if (program === 'git') {
    return execFileSync('git', [...IDENTITY, ...words], { cwd: project.repository, encoding: 'utf8' });
  }
  if (program === 'curl') {
    const response = await fetch(
      await project.url(),
      words[0] === '-d' ? { method: 'POST', body: words[1] ?? '' } : {},
    );
    return response.text();
  }
  assert.equal(program, 'idunn');
  const domain = words.indexOf('--domain');
  const ran = await atTerminal(project, domain < 0 ? words : words.toSpliced(domain, 2));
  assert.equal(ran.code, code, `idunn ${words.join(' ')}\n${ran.output}`);
  return ran.output;
}

test('the README shows commands of the tutorial, with their output', async () => {
  const commandsIn = async (page: string): Promise<Command[]> =>
    (await blocksIn(page)).filter((block) => block.kind === 'command');
  const [readme, tutorial] = [await commandsIn('README.md'), await commandsIn(TUTORIAL)];
  // The proof `bare-server` types the rest, which is for an app without containers.
  const shown = readme.slice(
    0,
    readme.findIndex(({ words }) => words[1] === 'init'),
  );
  assert.ok(shown.some(({ code }) => code === 5));
  const isExcerpt = (excerpt: Command, whole: Command): boolean =>
    excerpt.words.join(' ') === whole.words.join(' ') &&
    excerpt.code === whole.code &&
    excerpt.output.every((line) => line === '…' || whole.output.map(general).includes(general(line)));
  assert.deepEqual(
    shown.filter((excerpt) => !tutorial.some((whole) => isExcerpt(excerpt, whole))),
    [],
  );
});

test('the tutorial and the guide on Compose do what they say', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = projectAt(fleet, 'notes', join(fleet.work, 'notes'));
  await mkdir(project.repository);

  for (const block of [...(await blocksIn(TUTORIAL)), ...(await blocksIn('docs/guides/compose.md'))]) {
    if (block.kind === 'file') await writeFile(join(project.repository, block.name), block.text);
    if (block.kind === 'file' || block.words[1] === 'setup') continue;
    const output = await type(project, block);
    for (const line of block.output.flatMap((one) => one.split('…'))) {
      assert.ok(general(output).includes(general(line)), `${line} is not in:\n${output}`);
    }
  }
  assert.match(await (await fetch(await project.url())).text(), /^\w+\nbuy apples\n$/, 'the note was kept, once');
});
