import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Upgrade } from '@idunn/client';
import { hostFile } from './compose-host.ts';
import { addProject, composeFleet } from './compose-project.ts';
import { IDUNN } from './fleet.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign } from './guestbook.ts';
import { type Release, releasedCommand } from './released.ts';

const FILES = {
  ...GUESTBOOK,
  'compose.yaml': GUESTBOOK_COMPOSE.replace('  web:\n', `  web:\n    environment: { TOKEN: "\${TOKEN}" }\n`),
  '.gitignore': '.env\n',
  '.env': 'TOKEN=set-by-the-release\n',
};
const blogWith = (mount: string): string =>
  `services:\n  web: { image: busybox, init: true, command: httpd -f -h /etc, expose: ["80"], volumes: [${mount}] }\n`;
const BLOG = { 'compose.yaml': blogWith('./app.yml:/etc/app.yml'), '.gitignore': 'app.yml\n', 'app.yml': 'stored' };

/** The release runs a project. This version takes it over and changes it, adds another, and hands both back. */
export async function goBackWithProject(t: TestContext, release: Release): Promise<void> {
  const fleet = await composeFleet(t);
  fleet.command = releasedCommand(release);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', FILES);
  const token = async (): Promise<string> =>
    (await project.idunn('exec', 'guestbook', 'web', '--', 'sh', '-c', 'echo $TOKEN')).out.trim();
  await project.firstUp();
  await sign(project, 'first');
  const ofRelease = await project.containers();

  fleet.command = IDUNN;
  assert.match(await project.must('upgrade'), /backups now hold the images/);
  assert.deepEqual(await project.containers(), ofRelease, 'the upgrade touches no container');
  await project.commit(guestbookPage('two'));
  await project.must('up', 'guestbook');
  await project.must('env', 'set', 'guestbook', 'TOKEN=set-by-the-newer-version', '--no-restart');
  assert.match(await project.must('env', 'set', 'guestbook', 'LATER=1'), /No container uses LATER/);
  assert.equal(await token(), 'set-by-the-newer-version', 'an unused variable deploys what was saved before');
  await sign(project, 'second');
  const backup = hostFile('guestbook.tar.gz');
  await project.must('backup', 'guestbook', '--to', backup);
  const blog = await addProject(fleet, 'blog', BLOG);
  await blog.firstUp();
  assert.match((await blog.idunn('upgrade', '--back')).err, /blog would lose what .* the stored app\.yml[^]* with :ro/);
  await blog.commit({ 'compose.yaml': blogWith('./app.yml:/etc/app.yml:ro') });
  await blog.must('up', 'blog');
  const refusal = (await blog.idunn('upgrade', '--back')).err;
  assert.match(refusal, /blog\.toml:\d+: .*compare[^]*blog\.toml:\d+: .*logged_in/, 'a new project has newer keys');
  const binding = join(fleet.directory, 'bindings/blog.toml');
  await writeFile(
    binding,
    (await readFile(binding, 'utf8')).replaceAll(
      /^(?:compare|logged_in|backup_scheduled_in_parts|link_large_folders) = .*\n/gm,
      '',
    ),
  );
  await blog.drained();
  await project.drained();
  const before = [await project.containers(), await blog.containers()];
  assert.deepEqual(before[0]?.['sidecar'], ofRelease['sidecar'], 'an unchanged container has run all along');

  const back = JSON.parse((await project.idunn('upgrade', '--back', '--json')).out) as Upgrade;
  assert.deepEqual([back.outcome, back.recordsAside, back.outdated], ['done', null, []]);
  fleet.command = releasedCommand(release);
  assert.deepEqual([await project.containers(), await blog.containers()], before, 'nor does the way back');
  assert.deepEqual([await shown(project), await token()], ['two: first second', 'set-by-the-newer-version']);

  await blog.must('restart', 'blog');
  assert.equal(await (await fetch(`${await blog.url()}/app.yml`)).text(), 'stored');
  await sign(project, 'late');
  await project.must('restore', 'guestbook', '--from', backup);
  await project.commit(guestbookPage('three'));
  await project.must('up', 'guestbook');
  assert.deepEqual([await shown(project), await token()], ['three: first second', 'set-by-the-newer-version']);
}
