import assert from 'node:assert/strict';
import { appendFile, copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { atTerminal } from './lib/compose-project.ts';
import { needsGroups } from './lib/groups.ts';
import { guests } from './lib/guests.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';

const skip = needsGroups;
const GUESS = '# Guess: it listens.\n';
const edit = async (file: string, change: (text: string) => string): Promise<void> =>
  writeFile(file, change(await readFile(file, 'utf8')));
const keepsUploads = async (url: string): Promise<void> => assert.equal(await (await fetch(`${url}/add`)).text(), '+');

test('one up commits the recipe, corrects a failed start, asks for a value and goes live', { skip }, async (t) => {
  const { fleet, source, url, recipe } = await guests(t);
  await edit(recipe, (text) => text.replaceAll('# Guess:', '#'));
  const { code, output } = await atTerminal({ fleet, repository: source }, ['up'], 'owner@example.org');
  assert.equal(code, 0, output);
  assert.match(output, /Commit deployment[^]*\+ mount = "kept-here"[^]*Apply this patch[^]*Value of OWNER_EMAIL/);
  await keepsUploads(url);
  assert.equal(git(source, 'status', '--porcelain'), '');
});

test('from a laptop, only --yes patches the server’s binding', { skip: skip || NO_SSHD }, async (t) => {
  const { fleet, source, idunn, url, recipe } = await guests(t, '--push');
  await appendFile(recipe, GUESS);
  commitAll(source, 'Deploy');
  await idunn('env', 'set', 'guests', 'OWNER_EMAIL=owner@example.org');
  const sshd = await startSshd(t);
  const ada = { ...sshd.identity('ada'), IDUNN_FLEET: fleet.directory };
  await copyFile(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
  const up = (...words: string[]) => sshd.start(ada, ['idunn', 'up', 'guests', '--from', source, ...words]).ended;
  const before = await readFile(recipe, 'utf8');
  const refused = await up();
  assert.equal(refused.code, 3, refused.err);
  assert.match(refused.err, /^\+ GUESTS_LISTEN_PORT[^]*Add --yes/m);
  assert.equal(await readFile(recipe, 'utf8'), before);

  const { code, out, err } = await up('--yes', '--json');
  assert.equal(code, 0, out + err);
  const events = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  assert.equal(events.at(-1).revision, git(source, 'rev-parse', 'HEAD'));
  await keepsUploads(url);
});

test('a commit goes to another origin only after a person’s answer', { skip }, async (t) => {
  const { fleet, source, idunn, url, recipe } = await guests(t);
  const origin = join(fleet.work, 'origin.git');
  git(source, 'init', '--quiet', '--bare', origin);
  git(source, 'remote', 'add', 'origin', origin);
  git(source, 'push', '--quiet', '--set-upstream', 'origin', 'main');
  await edit(join(fleet.directory, 'bindings/guests.toml'), (text) => text.replace(`"${source}"`, `"${origin}"`));
  await appendFile(recipe, GUESS);
  assert.match((await idunn('up', '--yes')).all, /Run git push/);
  assert.equal(git(origin, 'rev-parse', 'main'), git(source, 'rev-parse', 'HEAD~'));

  git(source, 'push', '--quiet');
  await appendFile(recipe, '# Only here.\n');
  commitAll(source, 'Edit');
  assert.match((await idunn('up', '--yes')).all, /whose recipe is not the one in this clone/);

  git(source, 'push', '--quiet');
  const { code, output } = await atTerminal({ fleet, repository: source }, ['up'], 'owner@example.org');
  assert.equal(code, 0, output);
  assert.equal(git(origin, 'rev-parse', 'main'), git(source, 'rev-parse', 'HEAD'));
  await keepsUploads(url);
});
