import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filesIn, parseSftpUrl } from './sftp-text.ts';

test('both of restic’s forms of an SFTP URL are read', () => {
  const read = (url: string): string => {
    const address = parseSftpUrl(url);
    return address.ok ? Object.values(address.value).join('|') : address.refusal.code;
  };
  assert.equal(read('sftp://u1@box.example.org:23/my backups'), 'u1|box.example.org|23|my backups');
  assert.equal(read('sftp://me@corp@[::1]//srv/b'), 'me@corp|::1|22|/srv/b');
  assert.equal(read('sftp:u1@box:/srv/b'), 'u1|box|22|/srv/b');
  for (const url of ['sftp://box/b', 'sftp://u:secret@box/b', 'sftp://u@box', 'sftp:u@box:~/b', 'sftp:u@box:a\nb'])
    assert.equal(read(url), 'bucket-url-invalid', url);
});

test('a listing gives each file its year, and none a time in the future', () => {
  const listing = `sftp> -ls -ln */*
-rw-r--r--    ? 0        0              12 Dec 31 23:59 f/last-year
drwxr-xr-x    ? 0        0            4096 Jan  4 10:00 f/directory
-rw-r--r--    ? 0        0               0 Jan  4 10:00 f/today
-rw-r--r--    ? 0        0               0 Jan  4  2027 f/ahead
-rw-r--r--    ? 0        0               0 Mar  1  2026 f/old`;
  const files = filesIn(listing, Date.parse('2027-01-04T10:30Z'));
  assert.deepEqual(
    files.map(({ key, bytes, modifiedMs = 0 }) => `${key} ${bytes} ${new Date(modifiedMs).toISOString().slice(0, 16)}`),
    [
      'f/last-year 12 2026-12-31T23:59',
      'f/today 0 2027-01-04T10:00',
      'f/ahead 0 2027-01-04T10:30',
      'f/old 0 2026-03-02T00:00',
    ],
  );
});
