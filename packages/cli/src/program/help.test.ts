import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';
import { program } from './program.ts';

test('--help lists the everyday commands, help --all every one, and a command’s help keeps its own form', async (t) => {
  const { environment, out } = await stage(t, {});
  const listed = async (...words: string[]): Promise<string[]> => {
    out.length = 0;
    assert.equal(await run(environment(words)), 0);
    return out.join('').match(/(?<=^ {2})[a-z][a-z-]*(?= {2})/gm) ?? [];
  };
  const everyday = await listed('--help');
  assert.ok(everyday.includes('up') && everyday.length <= 16, everyday.join(' '));
  assert.match(out.join(''), /--host[^]*idunn help --all/);
  assert.deepEqual(await listed('help'), everyday);
  const idunn = program(environment([]), () => undefined);
  const all = idunn
    .createHelp()
    .visibleCommands(idunn)
    .map((one) => one.name());
  assert.ok(all.length > 40);
  assert.deepEqual(await listed('help', '--all'), all);
  assert.deepEqual(await listed('--help', '--all'), all);
  await run(environment(['key', '--help']));
  assert.match(out.join(''), /^Commands:\n[^]*create .*\[service\]/m);
});
