import assert from 'node:assert/strict';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeBareWorld, NO_BARE_WORLD } from '../../proofs/lib/bare-server/machines.ts';
import { saveFile, tutorialBlocks } from './lib/page.ts';

test('the tutorial does what it says on a bare server', { skip: NO_BARE_WORLD }, async (t) => {
  // The parts of the world end in reverse order, which the hooks of a test do not.
  await using ends = new AsyncDisposableStack();
  const world = await makeBareWorld({ after: (end) => ends.defer(end) });
  const source = join(world.home, 'notes');
  await mkdir(source);
  const type = async (line: string, code = 0): Promise<string> => {
    const typed = await world.type(line, source);
    assert.equal(typed.code, code, `${line}\n${typed.output}`);
    return typed.output;
  };
  const curl = (words: string) => type(`curl -fsS ${words} https://notes.example.org`);

  for (const block of (await tutorialBlocks()).withServer) {
    if (block.kind === 'file') {
      await saveFile(source, block);
      continue;
    }
    const output = await type(block.words.map((word) => `'${word}'`).join(' '), block.code);
    // Times, commits and versions differ from run to run.
    const general = (text: string): string =>
      text.replaceAll(/ *[\d.]+ s\b|\b[\da-f]{7}\b|\d+\.\d+\.\d+(?:\+[\w.]*\w)?| y$/gm, '');
    for (const line of block.output.flatMap((one) => one.split('…'))) {
      assert.ok(general(output).includes(general(line)), `${line} is not in:\n${output}`);
    }
    if (block.words.includes('up')) await curl('-d apples');
  }
  assert.equal(await curl(''), '["apples", "apples", "apples"]');

  await t.test('the downloaded backup is restored, and leaves no copy on the server', async () => {
    const backup = (await readdir(world.home)).find((name) => name.endsWith('.tar.gz'));
    await curl('-d pears');
    assert.match(await type(`idunn restore notes --from ../${backup}`), /Uploading[^]*serves again/);
    assert.doesNotMatch(await curl(''), /pears/);
    assert.equal(await world.server.sh('find /var/cache/idunn/main/transfers /var/tmp -name "*.tar.gz"'), '');
  });

  await t.test('a colleague joins by the same setup, which only lets her sudo through', async () => {
    await type('git config --unset idunn.host');
    assert.match(await type('idunn setup --host ada@server.example.org'), /1\. let your commands act as root.*\n 2\. /);
    assert.match(await type('idunn freeze engage notes --reason "a test"'), /by ada/);
    await type('idunn doctor');
  });
});
