import assert from 'node:assert/strict';
import { chmodSync, chownSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MOUNT_MODES_FILE } from '@idunn/kernel/text';
import { ProjectFolder } from '../../testing/project-folder.ts';

const FIRST = { isFirst: true };
const compose = (web: string) => ({ 'compose.yaml': `services:\n  web: {image: busybox, ${web}}\n` });
const storing = (...store: string[]) => ({ options: { store } });
/** The command at the end of a message. */
const adviceIn = (output: string): string =>
  /: ((?:git|printf) .*?)(?:\. To go on all the same.*)?$/m.exec(output)?.[1] ?? assert.fail(output);

test('an ordinary project gets no warning, and an unchanged one not a word', async () => {
  using folder = new ProjectFolder(
    { ...compose('build: ., env_file: .env'), Dockerfile: 'FROM busybox\nCOPY . .\n', '.dockerignore': 'dist\n' },
    { '.env': 'KEY=one\n', 'node_modules/a/index.js': '', 'dist/app.js': '', '.DS_Store': '' },
  );
  assert.equal(
    await folder.up({ ...FIRST, shell: { USER: 'me', HOME: '/h' } }),
    'Storing .env, which Git does not track.\n',
  );
  assert.equal(await folder.up(), '');
  assert.equal(folder.server.untracked.size, 0, '.env also gets the variables that are set later');
});

test('up stores a changed line of .env, and never undoes env set', async () => {
  using folder = new ProjectFolder(compose('env_file: .env'), { '.env': 'KEY=leaked\nMODE=a\n' });
  await folder.up(FIRST);
  folder.server.variables.set('KEY', 'rotated');
  folder.write({ '.env': 'KEY=leaked\nMODE=b\n' });
  assert.match(
    await folder.up(),
    /^Storing MODE of \.env\.\nThe server keeps its own setting of KEY of \.env, and not this folder’s\.\n$/,
  );
  assert.deepEqual(Object.fromEntries(folder.server.variables), { KEY: 'rotated', MODE: 'b' });

  folder.write({ '.env': 'KEY=leaked\nMODE=b\nlog.level=info\n' });
  assert.match(await folder.up(), /refused: The server lacks \.env\..* also replaces the server’s KEY of \.env: /);
  assert.equal(folder.server.stored('.env'), undefined, 'the whole file has the leaked key');
  await folder.up(storing('.env'));
  assert.equal(folder.server.variables.get('KEY'), 'leaked');
});

test('up does not advise undoing env unset', async () => {
  using folder = new ProjectFolder(compose('env_file: .env'), { '.env': 'DEBUG=1\nMODE=a\n' });
  await folder.up(FIRST);
  folder.server.variables.delete('DEBUG');
  assert.equal(await folder.up(), 'The server keeps its own setting of DEBUG of .env, and not this folder’s.\n');
});

test('another clone asks and stores nothing by itself, and a script in the first folder stores', async () => {
  const files = compose('env_file: .env, volumes: ["./app.yml:/app.yml"]');
  using mine = new ProjectFolder(files, { '.env': 'KEY=real\n', 'app.yml': 'real' });
  await mine.up(FIRST);
  using theirs = new ProjectFolder(files, { '.env': 'KEY=test\nDEBUG=1\n', 'app.yml': 'test' }, mine.server);
  const { writes } = mine.server;
  assert.match(await theirs.up(), /refused: .*another version of KEY of \.env .*lacks DEBUG of \.env.*\n.*app\.yml/);
  assert.match(await theirs.upAnyway(), /--accept ignore:\.env --accept ignore:app\.yml\n/);
  assert.doesNotMatch(await theirs.up(), /warning|refused/);
  assert.equal(mine.server.writes, writes);
  mine.write({ 'app.yml': 'newer' });
  assert.equal(await mine.up({ options: {} }), 'Storing app.yml.\n');
  assert.equal(mine.server.stored('app.yml'), 'newer');
});

test('a staging keeps its own values, and gets no question about them', async () => {
  const files = compose('env_file: .env');
  using staging = new ProjectFolder(files, { '.env': 'KEY=test\n' });
  await staging.up(FIRST);
  staging.server.isStaging = true;
  const { writes } = staging.server;
  using production = new ProjectFolder(files, { '.env': 'KEY=real\nMAIL_TOKEN=real\n' }, staging.server);
  assert.doesNotMatch(await production.up(), /refused/);
  assert.equal(staging.server.writes, writes);
});

test('a later edit in another clone is a question, until that clone has stored the file', async () => {
  const files = compose('env_file: .env');
  using mine = new ProjectFolder(files, { '.env': 'HOST=db\nMAIL=on\n' });
  await mine.up(FIRST);
  using theirs = new ProjectFolder(files, { '.env': 'HOST=db\nMAIL=on\n' }, mine.server);
  await theirs.up();
  theirs.write({ '.env': 'HOST=localhost\nDEBUG=1\n' });
  assert.match(await theirs.up(), /refused: .*another version of HOST of \.env.*--store \.env/);
  assert.deepEqual(Object.fromEntries(mine.server.variables), { HOST: 'db', MAIL: 'on' });

  await theirs.up(storing('.env'));
  theirs.write({ '.env': 'HOST=other\nDEBUG=1\n' });
  assert.equal(await theirs.up(), 'Storing HOST of .env.\n');
});

test('an override is stored only on request, and leaves with its file', async () => {
  const override = 'services:\n  web: {volumes: ["./a.conf:/a.conf:ro"]}\n';
  using folder = new ProjectFolder(compose('init: true'), { 'compose.override.yaml': override, 'a.conf': 'a' });
  assert.match(await folder.upAnyway(FIRST), /^refused: Compose would also read .*--store compose\.override\.yaml/);
  await folder.up(storing('compose.override.yaml'));
  assert.deepEqual(folder.server.files, ['compose.yaml', 'compose.override.yaml']);
  assert.match(await folder.up(), /^(?:Storing a\.conf\.\n)?$/);
  assert.equal(folder.server.stored('a.conf'), 'a');
  folder.write({ 'compose.override.yaml': null });
  await folder.up();
  assert.deepEqual([folder.server.files, folder.server.stored('compose.override.yaml')], [['compose.yaml'], undefined]);
});

test('a stored file gives way once it is committed', async () => {
  using folder = new ProjectFolder(compose('volumes: ["./a.conf:/a.conf:ro"]'), { 'a.conf': 'a' });
  await folder.up(FIRST);
  folder.shell('git add -f a.conf && git commit -qm two');
  assert.equal(await folder.up(), 'Removing the stored a.conf.\n');
  assert.equal(folder.server.untracked.size, 0);
});

test('nothing outside the folder is read, and data is named once', async () => {
  using folder = new ProjectFolder(compose('volumes: ["./key:/key:ro", "../files:/files", "./data:/data"]'), {
    '../files/a': 'a',
    'data/a': 'a',
  });
  symlinkSync('../files/a', join(folder.top, 'key'));
  const output = await folder.upAnyway(FIRST);
  for (const words of [
    /^refused: .*lacks key.* cannot read it.*--accept ignore:key\n/,
    /files of \.\.\/files/,
    /not sent: data\./,
  ])
    assert.match(output, words);
  assert.equal(folder.server.stored('key'), undefined);
  assert.equal(await folder.up(), 'The server differs from this folder in key.\n');
  assert.match(await folder.up(storing('data')), /refused: Idunn has nothing to store for data/);
});

test('what a container may have written is not stored unless the user asks', async () => {
  using folder = new ProjectFolder(
    { ...compose('volumes: ["./conf:/opt/conf", "./config:/app/config"]'), 'config/default.yml': 'a' },
    { 'conf/app.yaml': 'made by the app', 'config/local.yml': 'a', 'config/users.json': '[]' },
  );
  const output = await folder.up(FIRST);
  assert.match(output, /not sent: conf\/app\.yaml, config\/users\.json\..*--store conf\/app\.yaml/);
  assert.match(output, /may write to config\/local\.yml, .* unencrypted in backups\./);
  folder.write({ 'config/local.yml': 'b', 'config/secret.key': 'made by a run on the laptop' });
  assert.match(await folder.up(), /^Storing config\/local\.yml\.\n.*not sent: config\/secret\.key\..*\n$/);
  assert.deepEqual(
    [...folder.server.untracked.keys()].filter((path) => path !== MOUNT_MODES_FILE),
    ['config/local.yml'],
  );

  await folder.up(storing('conf'));
  assert.equal(folder.server.stored('conf/app.yaml'), 'made by the app');
  assert.equal(await folder.up(), '');
});

test('a build gets .env and the files that it names, and the rest is named', async () => {
  using folder = new ProjectFolder(
    { ...compose('build: .'), Dockerfile: 'FROM busybox\nCOPY .npmrc /\nCOPY dist /www\nCOPY . .\n' },
    { '.env': 'VITE_URL=a\n', '.npmrc': 'a', 'dist/a.js': 'a', 'master.key': 'a' },
  );
  folder.write({ 'new.js': '' });
  const output = await folder.upAnyway(FIRST);
  assert.match(output, /^refused: The build copies dist,.* with --accept ignore:dist\n/);
  assert.deepEqual(
    [folder.server.stored('.npmrc'), folder.server.untracked.get('.env')],
    ['a', { variables: ['VITE_URL'] }],
  );
  assert.match(output, /Not committed, so no part of the build: new\.js/);
  assert.match(output, /Git ignores master\.key.*--store master\.key/);
  folder.shell(`git add new.js && ${adviceIn(output)}`);
  assert.equal(await folder.up(storing('master.key')), 'Storing master.key.\n');
  assert.equal(await folder.up(), '');
});

test('a build that begins to copy .env gets it', async () => {
  const files = { ...compose('build: ., environment: [KEY]'), Dockerfile: 'FROM busybox\n' };
  using folder = new ProjectFolder(files, { '.env': 'KEY=a\n' });
  await folder.up(FIRST);
  folder.write({ Dockerfile: 'FROM busybox\nCOPY . .\n' });
  folder.shell('git commit -qam two');
  await folder.up();
  assert.deepEqual(folder.server.untracked.get('.env'), { variables: ['KEY'] });
});

test('the owners and modes of mounted paths are stored', {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async () => {
  using folder = new ProjectFolder(
    compose('volumes: ["./data:/data", "./acme.json:/acme.json", "./go.sh:/go.sh:ro"]'),
    {
      'acme.json': '',
      'go.sh': '#!/bin/sh',
    },
  );
  folder.shell('mkdir -m 750 data');
  chmodSync(join(folder.top, 'acme.json'), 0o600);
  await folder.up(FIRST);
  chownSync(join(folder.top, 'data'), 472, 473);
  assert.equal(await folder.up(), '');
  assert.deepEqual(folder.server.stored(MOUNT_MODES_FILE)?.split('\n').toSorted(), [
    '',
    'directory 472:473 750 data',
    'file 0:0 600 acme.json',
    'file 0:0 755 go.sh',
  ]);
});

test('a private file keeps its owner and mode, however it reaches a container', async () => {
  const files = {
    'compose.yaml': `services:
  web: {build: ., secrets: [password], volumes: ["./keys:/keys:ro", "./conf:/opt/conf"]}
secrets: {password: {file: password.txt}}
`,
    Dockerfile: 'FROM busybox\nCOPY .netrc /root/\n',
  };
  const ignored = { 'keys/tls.key': 'a', 'keys/tls.crt': 'a', 'password.txt': 'a', '.netrc': 'a', 'conf/a.yml': 'a' };
  const modesOf = ({ server }: ProjectFolder) =>
    server
      .stored(MOUNT_MODES_FILE)
      ?.match(/(?<=^file \S+ ).*/gm)
      ?.toSorted();
  const makePrivate = 'chmod 600 keys/tls.key .netrc conf/a.yml && chmod 640 password.txt';
  using linux = new ProjectFolder(files, ignored);
  linux.shell(makePrivate);
  await linux.up({ ...FIRST, options: { yes: true, store: ['conf'] } });
  assert.deepEqual(modesOf(linux), ['600 .netrc', '600 conf/a.yml', '600 keys/tls.key', '640 password.txt']);
  assert.equal(await linux.up(), '');

  using mac = new ProjectFolder(files, ignored);
  mac.shell(makePrivate);
  assert.match(await mac.up({ ...FIRST, isLinux: false }), /password\.txt, keys\/tls\.key gets the mode 644/);
  assert.deepEqual(modesOf(mac), ['600 .netrc']);
  assert.equal(await mac.up({ isLinux: false }), '');
});

test('the advice for Git LFS and for hidden changes works as printed', async () => {
  const files = { '.gitattributes': '*.bin filter=lfs', 'docs/a.bin': 'a', 'www/a b.bin': 'b', 'www/c': 'c' };
  using folder = new ProjectFolder({ ...compose('volumes: ["./www:/www:ro"]'), ...files }, {});
  folder.shell(`git config filter.lfs.clean 'echo pointer' && git add --renormalize . && git commit -qm lfs`);
  const refused = await folder.up(FIRST);
  assert.match(refused, /refused: the project uses www\/a b\.bin,/);
  folder.shell(adviceIn(refused));
  assert.equal(folder.shell('git show "HEAD:www/a b.bin"'), 'b');
  assert.equal(await folder.up(FIRST), '');
  assert.ok(folder.server.keepsLfsPointers, 'no container uses the other file');

  folder.shell('git update-index --skip-worktree www/c && echo changed > www/c');
  folder.shell(adviceIn(await folder.up()));
  assert.equal(folder.shell('git show HEAD:www/c'), 'changed\n');
});

test('a file of Git LFS that only a later commit uses is a question', async () => {
  const files = { '.gitattributes': '*.bin filter=lfs', 'docs/a.bin': 'a', 'www/c': 'c' };
  using folder = new ProjectFolder({ ...compose('volumes: ["./www:/www:ro"]'), ...files }, {});
  folder.shell(`git config filter.lfs.clean 'echo pointer' && git add --renormalize . && git commit -qm lfs`);
  assert.equal(await folder.up(FIRST), '');
  folder.shell('git mv docs/a.bin www && git commit -qm move');
  assert.match(await folder.up(), /refused: .* pointers in place of www\/a\.bin.*--accept ignore:lfs-files/s);
  assert.doesNotMatch(await folder.up({ options: { yes: true, accept: ['ignore:lfs-files'] } }), /refused/);
});

test('a later profile is added, and another COMPOSE_FILE is a question', async () => {
  using folder = new ProjectFolder({ ...compose('init: true'), 'other.yaml': 'services: {a: {image: a}}' }, {});
  await folder.up(FIRST);
  await folder.up({ shell: { COMPOSE_PROFILES: 'mail' } });
  assert.deepEqual(folder.server.profiles, ['mail']);
  assert.match(
    await folder.up({ shell: { COMPOSE_FILE: 'other.yaml' } }),
    /^refused: .*: idunn up shop --compose other\.yaml\./,
  );
});

test('files are found behind anchors that many services share', async () => {
  const needs = [1, 2, 3, 4, 5, 6, 7, 8].map((number) => `db${number}: {<<: *up}`).join(', ');
  const workers = Array.from({ length: 80 }, (_, number) => `  worker${number}: {<<: *base}\n`).join('');
  const text = `x-up: &up {condition: service_started}
x-base: &base {image: busybox, env_file: .env, volumes: ["./a.conf:/a.conf:ro"], depends_on: {${needs}}}
services:\n${workers}`;
  using folder = new ProjectFolder({ 'compose.yaml': text }, { '.env': 'KEY=a\n', 'a.conf': 'a' });
  await folder.up(FIRST);
  assert.deepEqual([folder.server.variables.get('KEY'), folder.server.stored('a.conf')], ['a', 'a']);
});

test('a file that Idunn cannot read is a question, unless Git tracks everything', async () => {
  const levels = [1, 2, 3, 4, 5, 6, 7, 8].map((level) => `x-${level}: &l${level} [${`*l${level - 1}, `.repeat(9)}]\n`);
  const files = { 'compose.yaml': `x-0: &l0 [a]\n${levels.join('')}services: {web: {image: busybox}}` };
  using tracked = new ProjectFolder(files, {});
  assert.equal(await tracked.up(FIRST), '');
  using ignored = new ProjectFolder(files, { '.env': 'KEY=a\n' });
  assert.match(await ignored.up(FIRST), /^refused: .*repeat too much.* \.env\..*--accept ignore:untracked-files\n$/);
});

test('a file behind a link is stored unless the commit has both, and one outside is a question', async () => {
  const files = compose('env_file: .env, volumes: ["./a.conf:/a:ro", "./b.conf:/b:ro", "./c.conf:/c:ro", "./d:/d:ro"]');
  using folder = new ProjectFolder(
    { ...files, 'tracked.conf': 'tracked' },
    { '.env': '', 'a.conf': '', 'ignored.conf': 'ignored', 'prod/d.conf': 'd', '../env': 'KEY=a\n' },
  );
  folder.shell('ln -s ignored.conf b.conf && ln -s tracked.conf c.conf && ln -s prod d');
  folder.shell('ln -sf tracked.conf a.conf && ln -sf ../env .env && git add -A && git commit -qm links');
  assert.match(await folder.upAnyway(FIRST), /^refused: The server lacks \.env,.* with --accept ignore:\.env\n/);
  assert.deepEqual(
    ['a.conf', 'b.conf', 'c.conf', 'prod/d.conf'].map((path) => folder.server.stored(path)),
    ['tracked', 'ignored', undefined, 'd'],
  );
});

test('up after down starts the same commit, and leaves its question to the next up', async () => {
  using folder = new ProjectFolder(compose('environment: [KEY]'), {});
  await folder.up(FIRST);
  folder.server.downAt = folder.shell('git rev-parse HEAD').trim();
  assert.match(await folder.up({ shell: { KEY: 'a' } }), /^warning: Compose would use KEY of your shell/);
  folder.server.downAt = undefined;
  assert.match(await folder.up({ shell: { KEY: 'a' } }), /^refused: .*--accept ignore:shell:KEY\n$/);
});

test('a change that a failed up has undone is stored again, unlike one that env set has undone', async () => {
  using folder = new ProjectFolder(compose('env_file: .env'), { '.env': 'KEY=a\nOLD=a\n' });
  const { variables } = folder.server;
  await folder.up(FIRST);
  folder.write({ '.env': 'KEY=b\nNEW=b\n' });
  for (let failures = 0; failures < 2; failures++) {
    await folder.up({ isUnconfirmed: true });
    assert.deepEqual(Object.fromEntries(variables), { KEY: 'b', NEW: 'b' });
    variables.set('KEY', 'a').set('OLD', 'a').delete('NEW');
  }

  // As with --detach, the deployment succeeds unseen.
  await folder.up({ isUnconfirmed: true });
  folder.write({ '.env': 'KEY=c\nNEW=b\n' });
  assert.equal(await folder.up(), 'Storing KEY of .env.\n');
  variables.set('KEY', 'b');
  assert.match(await folder.up(), /^The server keeps its own setting of KEY/);
});

test('a first up on the server asks before it starts without the data in its folder', async () => {
  const onServer = { ...FIRST, toBringData: 'Take it over.' };
  const files = compose('volumes: ["./data:/data", "../media:/media", "./logs:/logs", "./new:/new", ".:/app"]');
  const harmless = { 'logs/access.log': 'a', 'new/.keep': '', 'dist/app.js': 'a' };
  using fresh = new ProjectFolder(files, harmless);
  assert.doesNotMatch(await fresh.up(onServer), /refused/);

  using used = new ProjectFolder(files, { ...harmless, 'data/a': 'a', '../media/a': 'a', 'app.sqlite': 'a' });
  const output = await used.up(onServer);
  assert.match(output, /^refused: .*would start without it.*Take it over\./s);
  assert.deepEqual(output.match(/(?<=--accept ignore:)\S+/g)?.toSorted(), ['../media', 'app.sqlite', 'data']);
  assert.match(await used.upAnyway(onServer), /\nwarning: .*not sent: data, /);
  assert.doesNotMatch(await used.up(FIRST), /refused/, 'a laptop has data for development');
});

test('after a take-over that has copied a read-only file, a change of it is a question', async () => {
  using folder = new ProjectFolder(compose('volumes: ["./token.txt:/token.txt:ro"]'), { 'token.txt': 'old' });
  folder.server.takesOver = true;
  await folder.up(FIRST);
  assert.doesNotMatch(await folder.up(), /refused/);
  folder.write({ 'token.txt': 'new' });
  assert.match(await folder.up(), /^refused: .*old project’s version of token\.txt.*--store token\.txt/);
});
