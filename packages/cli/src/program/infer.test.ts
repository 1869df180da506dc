import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Command } from 'commander';
import { hostOption } from '../remote/program.ts';
import { run, wholeFleet } from '../run.ts';
import { repository } from '../testing/repository.ts';
import { type CannedAnswers, refuseWith, stage } from '../testing/stage.ts';
import { fullName } from './here.ts';
import { withService } from './infer.ts';
import { program } from './program.ts';

async function inShop(t: TestContext, answers: CannedAnswers = {}) {
  const staged = await stage(t, answers);
  const directory = await repository(join(staged.fleet, 'shop'), { 'deployment/idunn/recipe.toml': 'target = "shop"' });
  const environment = staged.environment([], { directory });
  const idunn = program(environment, () => undefined);
  hostOption(idunn, environment, () => undefined);
  const completed = async (line: string): Promise<string> => {
    const argv = line.split(' ');
    return (await withService(idunn, { ...environment, argv }, wholeFleet(argv))).join(' ');
  };
  return { ...staged, directory, idunn, completed };
}

const leavesOf = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);

/** Without a service, these concern every service. */
const OF_ALL = ['certificate list', 'graph', 'history', 'incidents', 'open', 'release list', 'secret list', 'status'];
const SAMPLES: Readonly<Record<string, string>> = { percent: '20', replicas: '3', repository: 'example.org/shop' };

test('an app without a name is named after itself, not after the directory', async (t) => {
  const { completed } = await inShop(t);
  assert.equal(await completed('up --app acme/Wiki.js'), 'up wiki-js --app acme/Wiki.js');
  assert.equal(await completed('up --app ghost blog'), 'up --app ghost blog');
});

test('every command that takes a service infers it, unless none means all', async (t) => {
  const { idunn, completed } = await inShop(t);
  const others: string[] = [];
  for (const command of leavesOf(idunn)) {
    const declared = command.registeredArguments;
    if (!declared.some((one) => /^(?:target|service)|(?:a|this|its) service/.test(`${one.name()} ${one.description}`)))
      continue;
    const name = fullName(command).slice('idunn '.length);
    const rest = declared
      .slice(1)
      .filter(({ required }) => required)
      .map((one) => ` ${SAMPLES[one.name()] ?? 'word'}`)
      .join('');
    if ((await completed(name + rest)) !== `${name} shop${rest}`) others.push(name);
  }
  assert.deepEqual(others.toSorted(), OF_ALL.toSorted());
});

test('the service goes where the @ is, and a line without one stays as typed', async (t) => {
  const { completed } = await inShop(t);
  for (const line of [
    ['env set @ A=b C=d', 'env set other A=b', 'env unset @ A', 'env unset other'],
    ['secret set @ KEY', 'secret set @ postgres', 'secret set other KEY', 'secret set shop', 'secret set'],
    [
      'secret set @ KEY value',
      'secret import @ .env',
      'secret import other',
      'secret rotate @ KEY',
      'secret rotate --key',
    ],
    ['domain add @ a.example.org', 'domain remove @ https://a.example.org/', 'domain add other a.example.org'],
    ['job run @ nightly', 'job run shop', 'job run other nightly', 'scale @ 3', 'scale 3 4', 'scale other'],
    ['job add @ nightly --schedule x -- php artisan', 'job add other nightly --schedule x -- php', 'job remove @ a'],
    ['postgres shell -- other', 'postgres shell @ -- -At', 'exec -- other ls'],
    ['exec @ -- bin/x -l', 'exec other -- ls', 'exec other ls', 'exec Other -- ls', 'exec -- shop ls', 'logs -- other'],
    ['restore @ --from /elsewhere/a.tar.gz', 'restore a.tar.gz', 'restore --fleet --from a', 'backup --fleet /f'],
    ['--fleet /f backup @', 'backup @ --try', 'freeze status --fleet', 'hold status --store f'],
    ['--host me@server freeze engage @ --reason up', 'postgres --host=me@server setup @'],
    ['logs @ -fn 5', 'logs -n5 other', 'logs --tail', 'logs -n', 'down --help', '--help down', 'down Other', 'down '],
  ].flat()) {
    assert.equal(await completed(line.replace(' @', '')), line.replace(' @', ' shop'));
  }
});

test('exec takes the word after -- as a command only if it is no service', async (t) => {
  for (const [code, line, expected] of [
    ['queue-full', '-- other ls', ['other ls']],
    ['target-unknown', '-- ls -l', ['ls -l', 'shop ls -l']],
    ['target-unknown', 'other -- ls', ['other ls']],
    ['target-unknown', '-- shop ls', ['shop ls']],
  ] as const) {
    const answers = { 'POST /v1/execs': refuseWith({ code, reason: 'No.', remedy: 'None.' }) };
    const { environment, directory, fleet, asked } = await inShop(t, answers);
    await run(environment([], { directory, argv: ['--fleet', fleet, 'exec', ...line.split(' ')] }));
    const requests = asked
      .filter(({ what }) => what.startsWith('POST'))
      .map(({ body }) => body as { target: string; command: string[] });
    assert.deepEqual(
      requests.map(({ target, command }) => [target, ...command].join(' ')),
      expected,
    );
  }
});

test('a destructive command names the service that it inferred, and a server infers none', async (t) => {
  const { environment, directory, err, asked } = await inShop(t);
  assert.equal(await run(environment(['freeze', 'status'], { directory, caller: { idunn: 'idunn', fleet: null } })), 2);
  assert.equal(asked.length, 0);
  for (const line of ['down', 'remove', 'secret remove KEY']) {
    err.length = 0;
    await run(environment(line.split(' '), { directory }));
    assert.equal(err[0], 'Service: shop (from this directory)\n');
  }
});
