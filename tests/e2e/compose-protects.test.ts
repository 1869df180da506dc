// What people choose Idunn for, on one small project. CI always runs this file.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enterComposeHost, hostFile } from './lib/compose-host.ts';
import { guestbookPage, liveGuestbook, shown, sign } from './lib/guestbook.ts';

const skip = await enterComposeHost();

/** This version destroys the entries, and then fails. */
const BROKEN = 'FROM busybox\nCMD ["sh", "-c", "rm /entries/all; echo the migration failed; exit 1"]\n';

test('a broken upgrade is stopped on a copy, and a backup is restored', { skip }, async (t) => {
  const project = await liveGuestbook(t);
  const live = await project.containers();

  await project.commit({ 'web/Dockerfile': BROKEN, ...guestbookPage('two') });
  const { code, out, err } = await project.idunn('up', 'guestbook');
  assert.notEqual(code, 0, err + out);
  assert.match(err + out, /The rehearsal of guestbook failed.*the migration failed/s);
  assert.equal(await shown(project), 'one: first');
  assert.deepEqual(await project.containers(), live, 'no live container was touched');

  const backup = hostFile('guestbook.tar.gz');
  await project.must('backup', 'guestbook', '--to', backup);
  await sign(project, 'late');
  await project.must('restore', 'guestbook', '--from', backup);
  assert.equal(await shown(project), 'one: first');
});
