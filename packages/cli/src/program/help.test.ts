import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';
import { HELP_GROUPS } from './help.ts';
import { program } from './program.ts';

test('every command has exactly one group in the help', async (t) => {
  const { environment } = await stage(t, {});
  const idunn = program(environment([]), () => undefined);
  const commands = idunn.createHelp().visibleCommands(idunn);
  const grouped = Object.values(HELP_GROUPS).flat();
  const groupsOf = (name: string): number => grouped.filter((one) => one === name).length;
  assert.ok(commands.length > 40);
  assert.deepEqual(
    commands.map((one) => one.name()).filter((name) => groupsOf(name) !== 1),
    [],
    'list each once in HELP_GROUPS',
  );
});

test('the help begins with the everyday commands, and that of a command keeps its own form', async (t) => {
  const { environment, out } = await stage(t, {});
  await run(environment(['--help']));
  const headings = out
    .splice(0)
    .join('')
    .match(/^[A-Z].*:$/gm);
  assert.deepEqual(headings, ['Options:', ...Object.keys(HELP_GROUPS), 'First steps:']);
  assert.equal(headings?.[1], 'Everyday:');
  await run(environment(['key', '--help']));
  assert.match(out.join(''), /^Commands:\n[^]*create .*<target>/m);
});
