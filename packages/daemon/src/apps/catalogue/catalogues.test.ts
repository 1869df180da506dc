import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rename, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { cataloguesOf, DEFAULT_CATALOGUE } from '@idunn/config';
import { createGitSource } from '@idunn/drivers';
import { type Outcome, systemClock } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { Catalogues } from './catalogues.ts';
import { useOf } from './login.ts';
import { filesOfTemplate } from './origin-file.ts';

const valueOf = <T>(outcome: Outcome<T>): T => (outcome.ok ? outcome.value : assert.fail(outcome.refusal.reason));
const codeOf = (outcome: Outcome<unknown>): string => (outcome.ok ? 'ok' : outcome.refusal.code);
const template = (head: string): string => `${head}\nservices:\n  web:\n    image: busybox\n`;

async function world(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'idunn-catalogue-'));
  t.after(() => removeTree(root));
  execFileSync('chmod', ['755', root]);
  const uid = process.getuid?.() ?? 0;
  const source = createGitSource({
    git: '/usr/bin/git',
    cache: join(root, 'cache/source'),
    stages: join(root, 'stages'),
    clock: systemClock(),
    reading: () => ({ uid, reader: null, originOwners: [] }),
  });
  async function publish(name: string, files: Readonly<Record<string, string>>): Promise<void> {
    for (const [path, text] of Object.entries(files)) {
      await mkdir(dirname(join(root, name, path)), { recursive: true });
      await writeFile(join(root, name, path), text);
    }
    const git = (...words: string[]) => execFileSync('git', words, { cwd: join(root, name), stdio: 'pipe' });
    git('init', '--quiet', '--initial-branch=trunk');
    git('add', '--all');
    git('-c', 'user.name=t', '-c', 'user.email=t@example.org', 'commit', '--quiet', '--message', 'Templates');
  }
  /** A daemon that has just started. */
  const open = (...names: string[]) => {
    const own = Object.fromEntries(names.map((name) => [name, { origin: join(root, name) }]));
    return new Catalogues({
      source,
      settings: async () => cataloguesOf({ coolify: { enabled: false }, ...own }),
      directory: join(root, 'cache/catalogues'),
      clock: systemClock(),
      stopped: t.signal,
    });
  };
  return { root, source, publish, open };
}

test('a catalogue is listed and searched, follows its repository, and works without it', async (t) => {
  const { root, publish, open } = await world(t);
  const head = '# slogan: Watches your blog.\n# category: Monitoring\n# tags: status, Ping\n# logo: svgs/kuma.svg';
  await publish('team', {
    'templates/compose/uptime-kuma.yaml': `\uFEFF${template(head).replaceAll('\n', '\r\n')}`,
    'templates/compose/blog.yml': template('# category: cms\n# documentation: https://example.org/docs'),
    'templates/compose/old.yaml': template('# ignore: true'),
    'public/svgs/kuma.svg': '<svg/>',
  });
  const catalogues = open('team');
  const found = async (search: string) => (await catalogues.list({ search })).apps.map(({ id }) => id);
  const { apps, categories } = await catalogues.list();
  assert.deepEqual(categories, ['cms', 'monitoring']);
  assert.deepEqual(apps[1], {
    id: 'team/uptime-kuma',
    catalogue: 'team',
    name: 'uptime-kuma',
    description: 'Watches your blog.',
    category: 'monitoring',
    tags: ['status', 'ping'],
    documentation: null,
    hasLogo: true,
  });
  assert.deepEqual(await found('blog'), ['team/blog', 'team/uptime-kuma']);
  assert.deepEqual(await found('Uptime Kuma'), ['team/uptime-kuma']);
  assert.deepEqual(await found('old'), []);

  const mistyped = await catalogues.find('uptme-kuma');
  assert.match(mistyped.ok ? '' : mistyped.refusal.remedy, /^Choose one of team\/uptime-kuma\. .* --refresh/);

  await publish('team', { 'templates/compose/wiki.yaml': template('') });
  assert.equal(codeOf(await catalogues.find('wiki')), 'app-unknown');
  await catalogues.refresh();
  const { app, text } = valueOf(await catalogues.find('Team/Wiki'));
  assert.deepEqual([app, text], ['team/wiki', `# slogan: none\n${template('')}`]);

  await rename(join(root, 'team'), join(root, 'away'));
  const offline = open('team');
  const {
    catalogues: [state],
    apps: kept,
  } = await offline.refresh();
  assert.match(state?.failure ?? '', /could not be read/);
  assert.equal(kept.length, 3);
  assert.equal(valueOf(await offline.logo('uptime-kuma')), `data:image/svg+xml;base64,${btoa('<svg/>')}`);
});

test('a name never falls through a catalogue that could not be fetched', async (t) => {
  const { publish, open } = await world(t);
  await publish('other', { 'templates/compose/blog.yaml': template('') });
  const catalogues = open('team', 'other');
  assert.equal(codeOf(await catalogues.find('blog')), 'catalogue-unavailable');
  assert.equal(codeOf(await catalogues.find('other/blog')), 'ok');
  assert.equal((await catalogues.list()).apps.length, 1);
});

test('a catalogue’s links, control characters and addresses stay inert', async (t) => {
  const { root, publish, open } = await world(t);
  await writeFile(join(root, 'private'), template('# slogan: private'));
  for (const path of ['templates/compose/link.yaml', 'public/svgs/link.svg']) {
    await mkdir(dirname(join(root, 'team', path)), { recursive: true });
    await symlink(join(root, 'private'), join(root, 'team', path));
  }
  await publish('team', {
    'templates/compose/a.yaml': template(
      '# slogan: \u001b[2J\u202Ex\n# logo: svgs/link.svg\n# documentation: javascript:1',
    ),
    'templates/compose/b.yaml': template('# logo: svgs/page.html'),
    'templates/compose/c\u001b[2J.yaml': template(''),
    'public/svgs/page.html': '<script></script>',
  });
  const { apps } = await open('team').list();
  assert.deepEqual(
    apps.map(({ name, description, documentation, hasLogo }) => [name, description, documentation, hasLogo]),
    [
      ['a', '[2Jx', null, false],
      ['b', '', null, false],
    ],
  );
});

test('a template names no file of the machine', () => {
  const judge = (text: string) => codeOf(filesOfTemplate({ app: 'a/b', origin: '/a', commit: '1', text }));
  const inService = (line: string): string => `services:\n  web:\n    ${line}\n`;
  const refused = [
    'include: [other.yaml]',
    'x-a: &a { include: [/usr/local/etc/a.yaml] }\n<<: *a',
    'services: {}\n---\ninclude: [/usr/a.yaml]',
    `x-key: &key env_file\n${inService('*key : /usr/a.env')}`,
    ...[
      'env_file: /usr/local/etc/app.env',
      'env_file: [{ path: a/../../../usr/a.env }]',
      'env_file: ${FILE:-/usr/a.env}',
      'label_file: ~/labels',
      '!!binary ZW52X2ZpbGU=: /usr/a.env',
      'extends: { file: /usr/a.yaml, service: a }',
    ].map(inService),
  ];
  for (const text of refused) assert.equal(judge(text), 'compose-invalid', text);
  for (const line of ['env_file: [.env, ./conf/app.env]', 'extends: { service: base }', 'extends: base'])
    assert.equal(judge(inService(line)), 'ok', line);
});

test('a fault in the user’s edits is not blamed on the catalogue', () => {
  const remedyOf = (text: string): string => {
    const files = filesOfTemplate({ app: 'a/b', origin: '/a', commit: '1', text }, 'services: [');
    return files.ok ? '' : files.refusal.remedy;
  };
  assert.match(remedyOf(template('')), /Correct your own edits/);
  assert.match(remedyOf('services: ['), /Tell the catalogue’s authors/);
});

test('a merge keeps an edit, or marks its conflict', async (t) => {
  const { source } = await world(t);
  const texts = { base: 'a\nb\nc\nd\n', theirs: 'a\nb\nc\nnew\n' };
  assert.deepEqual(valueOf(await source.merge({ ...texts, yours: 'own\nb\nc\nd\n' }, t.signal)), {
    difference: '@@ -1,4 +1,4 @@\n a\n b\n c\n-d\n+new\n',
    merged: 'own\nb\nc\nnew\n',
    hasConflicts: false,
  });
  const { merged, hasConflicts } = valueOf(await source.merge({ ...texts, yours: 'a\nb\nc\nown\n' }, t.signal));
  assert.deepEqual([merged, hasConflicts], ['a\nb\nc\n<<<<<<< yours\nown\n=======\nnew\n>>>>>>> theirs\n', true]);
});

test('a person’s login is told from a database’s password and from a key', () => {
  const text = `
      - ADMIN_PASSWORD=\${SERVICE_PASSWORD_APP}
      - SECRET_KEY=$SERVICE_PASSWORD_APP_2
      POSTGRES_PASSWORD: $SERVICE_PASSWORD_STORE`;
  assert.deepEqual(useOf('SERVICE_PASSWORD_APP', text), { usedAs: ['ADMIN_PASSWORD'], isLogin: true });
  assert.equal(useOf('SERVICE_PASSWORD_APP_2', text).isLogin, false);
  assert.equal(useOf('SERVICE_PASSWORD_STORE', text).isLogin, false);
});

test('the default catalogue is read at its tested commit, however far its branch has moved', async (t) => {
  const refsOf = (coolify: object) => cataloguesOf({ coolify }).map(({ ref }) => ref);
  assert.deepEqual([{}, { ref: 'refs/heads/next' }, { origin: '/mirror' }].flatMap(refsOf), [
    DEFAULT_CATALOGUE.commit,
    'refs/heads/next',
    undefined,
  ]);

  const { root, source, publish } = await world(t);
  const origin = join(root, 'team');
  await publish('team', {
    'templates/compose/old.yaml': template('# slogan: Notes.\n# outdated: true\n# amd_only: true'),
  });
  const ref = String(execFileSync('git', ['rev-parse', 'HEAD'], { cwd: origin })).trim();
  await publish('team', { 'templates/compose/new.yaml': template('') });
  const settings = async () => [{ name: 'team', origin, ref }];
  const catalogues = new Catalogues({
    source,
    settings,
    directory: join(root, 'pinned'),
    clock: systemClock(),
    stopped: t.signal,
  });
  const { apps } = await catalogues.list();
  assert.deepEqual(
    apps.map(({ name, description }) => [name, description]),
    [['old', 'Outdated. Only for x86-64. Notes.']],
  );
});
