// Follows the tutorial, and then the guide on Compose, which goes on with the same project. There is no server, so
// the test leaves out `setup` and the domain. tutorial.test.ts has both.
import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { type Command, followCommand, general } from './lib/compose-page.ts';
import { composeFleet, projectAt } from './lib/compose-project.ts';
import { type Block, blocksOf } from './lib/page.ts';

const skip = await enterComposeHost();

const TUTORIAL = 'docs/tutorial/first-service.md';

const blocksIn = async (page: string): Promise<Block[]> =>
  blocksOf(await readFile(new URL(`../../${page}`, import.meta.url), 'utf8'));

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
    await followCommand(project, block);
  }
  assert.match(await (await fetch(await project.url())).text(), /^\w+\nbuy apples\n$/, 'the note was kept, once');
});
