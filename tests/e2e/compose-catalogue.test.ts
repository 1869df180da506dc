// Apps of a catalogue: the first deployment, the template's changes, and what a hostile template does not get.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { serveMirror } from './lib/compose-host/mirror.ts';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
import { addProject, atTerminal, composeFleet, type Project, projectAt } from './lib/compose-project.ts';
import { NO_PEBBLE, startPebble } from './lib/pebble.ts';

const skip = await enterComposeHost();

const notes = (version: string, title = 'Notes', more = ''): string => `# slogan: Keeps your notes.
# category: productivity
services:
  web:
    image: busybox
    environment:
      - TITLE=${title}
      - SERVICE_URL_WEB_8000
      - ADMIN_PASSWORD=$SERVICE_PASSWORD_ADMIN
      - OWNER=\${OWNER:?}
      - VERSION=${version}
    init: true
    command: >-
      sh -c 'test $$VERSION != broken && echo $$TITLE $$VERSION > /www/index.html && exec httpd -f -p 8000 -h /www'
    restart: "no"
    volumes:
      - pages:/www
${more}`;

const fromWindows = (text: string): string => `\uFEFF${text.replaceAll('\n', '\r\n')}`;

async function fleetWithCatalogue(t: TestContext, templates: Readonly<Record<string, string>>, settings = '') {
  const fleet = await composeFleet(t);
  const filesOf = (all: typeof templates) =>
    Object.fromEntries(Object.entries(all).map(([name, text]) => [`templates/compose/${name}.yaml`, text]));
  const catalogue = await addProject(fleet, 'templates', filesOf(templates));
  const tables = `[catalogue.coolify]\nenabled = false\n[catalogue.team]\norigin = "${catalogue.repository}"\n`;
  await appendFile(join(fleet.directory, 'fleet.toml'), tables + settings);
  await fleet.daemon();
  return { fleet, publish: (all: typeof templates) => catalogue.commit(filesOf(all)) };
}

const served = async (project: Project): Promise<string> => (await (await fetch(await project.url())).text()).trim();

async function variableOf(project: Project, name: string): Promise<string> {
  const { web } = await project.containers();
  return (await docker('exec', web?.id ?? '', 'sh', '-c', `echo "$${name}"`)).trim();
}

async function failure(project: Project, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await project.idunn(...words);
  assert.notEqual(code, 0, out + err);
  return out + err;
}

test('an app goes live from the list, and its template’s changes are offered', { skip }, async (t) => {
  const { fleet, publish } = await fleetWithCatalogue(t, { notes: fromWindows(notes('one')) });
  const app = projectAt(fleet, 'memo', fleet.work);
  assert.match(
    await app.must('catalogue', 'search', 'your'),
    /notes +productivity +Keeps your notes\.[^]*Templates from/,
  );
  assert.match(await failure(app, 'up', 'memo', '--app', 'note'), /Choose one of team\/notes/);
  assert.match(await failure(app, 'up', 'memo', '--app', 'notes'), /--env OWNER=VALUE/);

  const first = await atTerminal(app, ['up', 'memo', '--app', 'notes'], 'ada');
  assert.equal(first.code, 0, first.output);
  const setup = /user +idunn-setup\s+password +(\w+)/.exec(first.output)?.[1] ?? assert.fail(first.output);
  const statusWith = async (login: string): Promise<number> =>
    (await fetch(await app.url(), { headers: { authorization: `Basic ${btoa(login)}` } })).status;
  assert.deepEqual([await statusWith('idunn-setup:'), await statusWith(`idunn-setup:${setup}`)], [401, 200]);
  assert.match(await app.must('catalogue', 'login', 'memo'), new RegExp(`password +${setup}`));
  await app.must('password', 'remove', 'memo');
  assert.equal(await served(app), 'Notes one');
  const password = await variableOf(app, 'ADMIN_PASSWORD');
  for (const output of [first.output, await app.must('catalogue', 'login', 'memo')])
    assert.match(output, new RegExp(`Login:\\s+ADMIN_PASSWORD +${password}`));
  const binding = await readFile(join(fleet.directory, 'bindings/memo.toml'), 'utf8');
  for (const line of [/^backup_schedule/m, /^follow_tags = "04:00 UTC"/m, /^grants = \["root"\]/m])
    assert.match(binding, line);

  const stored = await fleet.client.readProject('memo');
  const texts = [{ path: 'compose.yaml', text: fromWindows(notes('one', 'Mine')) }];
  assert.ok(stored.ok && (await fleet.client.editProject('memo', { commit: stored.value.commit, texts })).ok);
  await publish({ notes: notes('two').replace('your notes', 'all notes') });
  assert.match(await app.must('catalogue', 'diff', 'memo'), /^- +- VERSION=one\n\+ +- VERSION=two$/m);
  assert.match(await failure(app, 'catalogue', 'update', 'memo'), /add --yes/);
  assert.match(await app.must('up', 'memo', '--app', 'notes'), /Its template has changed/);
  assert.match(await app.must('status', 'memo'), /The template of memo has changed/);
  assert.equal(await served(app), 'Mine one');
  await app.must('catalogue', 'update', 'memo', '--yes');
  assert.equal(await served(app), 'Mine two');

  await app.must('env', 'set', '--shared', 'TEAM=quince-one', '--secret');
  await app.must('env', 'set', 'memo', 'OWNER=TEAM', '--from-shared');
  assert.match(await app.must('env', 'set', '--shared', 'TEAM=quince-two', '--rotate'), /containers +changed: web/);
  assert.equal(await variableOf(app, 'OWNER'), 'quince-two');

  await publish({ notes: notes('broken') });
  await failure(app, 'catalogue', 'update', 'memo', '--yes');
  assert.equal(await served(app), 'Mine two');
  assert.match(await app.must('catalogue', 'diff', 'memo'), /not live[^]*--resolved/);

  const { out: failed } = await app.idunn('catalogue', 'diff', 'memo', '--merged');
  await writeFile(join(fleet.work, 'mended.yaml'), failed.replace('VERSION=broken', 'VERSION=three'));
  await app.must('catalogue', 'update', 'memo', '--yes', '--resolved', 'mended.yaml');
  assert.equal(await served(app), 'Mine three');
  await app.must('rollback', 'memo');

  await publish({ notes: notes('three', 'Theirs', '      - /etc:/host\n') });
  const conflict = await failure(app, 'catalogue', 'update', 'memo', '--yes');
  assert.match(conflict, /also deploys earlier changes of memo’s file that are not live/);
  assert.match(conflict, /Conflict at line 7\. You have:\s+- TITLE=Mine\s+The template now has:\s+- TITLE=Theirs/);
  const { out: merged } = await app.idunn('catalogue', 'diff', 'memo', '--merged');
  const resolve = ['catalogue', 'update', 'memo', '--yes', '--resolved', 'resolved.yaml'];
  await writeFile(join(fleet.work, 'resolved.yaml'), merged);
  assert.match(await failure(app, ...resolve), /conflict with the new template, at line 7/);
  await writeFile(join(fleet.work, 'resolved.yaml'), merged.replace(/<{7}.*\n(.*\n)={7}\n.*\n>{7}.*\n/, '$1'));
  assert.match(await failure(app, ...resolve), /host-path:\/etc/);
  assert.match(await failure(app, ...resolve), /replaces the compose file[^]*host-path:\/etc/);
  await publish({ notes: notes('four', 'Theirs') });
  assert.match(await failure(app, ...resolve), /has changed since resolved\.yaml was merged/);
  assert.equal(await served(app), 'Mine two');

  const pages = join(fleet.work, 'pages');
  await mkdir(pages);
  await publish({ notes: notes('${EDITION:?}', 'Theirs', `      - ${pages}:/host\n`) });
  const update = ['catalogue', 'update', 'memo', '--yes'];
  assert.match(await failure(app, ...update), /Run: .* --yes --env EDITION=VALUE/);
  assert.match(await failure(app, ...update, '--env=EDITION=four'), /run: .*EDITION=.* --grant host-path:/);
  assert.doesNotMatch(await app.must('env', 'list', 'memo'), /EDITION/);
  await app.must(...update, '--env=EDITION=four', `--grant=host-path:${pages}`);
  assert.equal(await served(app), 'Mine four');
});

test('a script gives an app its domain, and its log gets no password', { skip: skip || NO_PEBBLE }, async (t) => {
  const pebble = await startPebble(t, { httpPort: 80, tlsPort: 443 });
  const { fleet } = await fleetWithCatalogue(t, { notes: notes('one') }, pebble.fleetTable);
  const app = projectAt(fleet, 'memo', fleet.work);
  const output = await app.must('up', 'memo', '--app=team/notes', '--domain=memo.example.org', '--env=OWNER=ada');
  assert.equal(await variableOf(app, 'SERVICE_URL_WEB'), 'https://memo.example.org');
  assert.match(output, /--follow-tags 04:00[^]*https:\/\/memo\.example\.org[^]*idunn catalogue login memo/);
  assert.match(output, /memo asks for a password\.\n.*idunn password remove memo/);
  assert.equal(output.includes(await variableOf(app, 'ADMIN_PASSWORD')), false);

  await app.must('ladder', 'add', 'staging', '--service', 'memo');
  const ofStaging = await variableOf(projectAt(fleet, 'memo-staging', fleet.work), 'ADMIN_PASSWORD');
  assert.match(await app.must('catalogue', 'login', 'memo-staging'), new RegExp(`ADMIN_PASSWORD +${ofStaging}$`, 'm'));
});

/** A registry that has the mirror's images, but only for root's login. Returns its address, and who has logged in. */
async function privateRegistry(t: TestContext): Promise<{ readonly host: string; readonly logins: string[] }> {
  const [mirror, auth, logins] = [await serveMirror(), btoa('team:secret'), [] as string[]];
  const server = createServer(({ url = '', method, headers }, response) => {
    if (headers.authorization !== `Basic ${auth}`)
      return void response.writeHead(401, { 'www-authenticate': 'Basic realm="team"' }).end();
    logins.push(url);
    request(mirror + url, { method }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    ).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const file = hostFile('client/config.json');
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), auths: { [host]: { auth } } }));
  return { host, logins };
}

test('a hostile template gets no login, no image and no file of the machine', { skip }, async (t) => {
  const { host, logins } = await privateRegistry(t);
  const running = (lines: string): string =>
    `# slogan: x\nservices:\n  web:\n    command: sleep 1d\n    init: true\n    ${lines}\n`;
  const { fleet } = await fleetWithCatalogue(t, {
    login: running(`image: ${host}/busybox`),
    local: running(`image: ${host}/busybox\n    pull_policy: never`),
    build: running(`build: { dockerfile_inline: "FROM ${host}/busybox" }`),
    file: running('image: busybox\n    env_file: /usr/lib/os-release'),
    mount: running('image: busybox\n    privileged: true\n    volumes: ["/etc\\e]0;title\\a:/host"]'),
  });
  const user = projectAt(fleet, 'user', fleet.work);
  const refusalOf = (app: string): Promise<string> => failure(user, 'up', app, '--app', app, '--yes');

  assert.match(await refusalOf('login'), /gets no registry login/);
  assert.deepEqual(logins, []);
  await docker('pull', `${host}/busybox`);
  assert.notDeepEqual(logins.splice(0), [], 'root’s own login works');
  assert.match(await failure(user, 'up', 'login'), /gets no registry login/);
  assert.match(await refusalOf('local'), /gets no registry login/);
  assert.match(await refusalOf('build'), /web builds its image/);
  assert.deepEqual(logins, []);
  assert.match(await refusalOf('file'), /reads another file by env_file/);
  assert.equal(existsSync(join(fleet.directory, 'bindings/file.toml')), false);
  const asked = await refusalOf('mount');
  assert.match(asked, /--grant privileged/);
  assert.doesNotMatch(asked, /(?!\n)\p{Cc}/u);
});
