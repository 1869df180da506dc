import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { PathTrust } from './trusted-path.ts';

/** Users of every Debian, each alone in a group of its name. */
const NEWS = 9;

for (const [what, made, method, expected] of [
  ['the user’s own', 'chown -R news a', 'check', null],
  ['a file of another user', 'chown lp a/f', 'check', /f belongs to user lp/],
  ['a directory of another user', 'chown lp a', 'check', /a belongs to user lp/],
  ['a file that everybody writes', 'chmod 666 a/f', 'check', /f is writable by everybody/],
  ['a directory that everybody writes', 'chmod 777 a', 'check', /a is writable by everybody/],
  ['a sticky directory on the way', 'chmod 1777 a', 'check', null],
  ['a sticky directory at the end', 'rm a/f; mkdir -m 1777 a/f', 'check', /f is writable by everybody/],
  ['the user’s group alone', 'chgrp -R news a; chmod -R g+w a', 'check', null],
  ['a group with another member', 'chgrp lp a/f; chmod g+w a/f', 'check', /writable by lp, who is in its group lp/],
  ['an access list', 'setfacl -m u:lp:rw a/f', 'check', /access list/],
  ['an own link', 'mv a b; ln -s ./b/../b a', 'check', null],
  ['a link into another user’s directory', 'mv a b; ln -s "$PWD/b" a; chown lp b', 'check', /b belongs to user lp/],
  ['another user’s link', 'mv a b; ln -s b a; chown -h lp a', 'check', /a belongs to user lp/],
  ['what is not there yet', 'rm -r a', 'check', null],
  ['a directory that was given', 'chown lp a/f', 'checkWayTo', null],
  ['a directory that is given in a sticky one', 'chmod 1777 a', 'checkWayTo', /a is writable by everybody/],
  ['a given directory behind a link', 'mkdir -m 777 b; ln -sf ../b/f a/f', 'checkWayTo', /b is writable by everybody/],
] as const) {
  test(`${what} is ${expected === null ? 'trusted' : 'named'}`, { skip: process.getuid?.() !== 0 }, async (t) => {
    const cwd = mkdtempSync('/tmp/idunn-trust-');
    t.after(() => rmSync(cwd, { recursive: true }));
    execFileSync('sh', ['-ec', `umask 022; mkdir a; touch a/f; ${made}`], { cwd });
    const untrusted = await new PathTrust(NEWS)[method](`${cwd}/a/f`);
    if (expected === null) return assert.equal(untrusted, null);
    assert.match(untrusted?.because ?? '', expected);
    if (/\/[ab] belongs/.test(untrusted?.because ?? '')) return assert.match(untrusted?.mend ?? '', /^move it out of/);
    execFileSync('sh', ['-ec', untrusted?.mend.replace(/^run /, '') ?? '']);
    assert.equal(await new PathTrust(NEWS)[method](`${cwd}/a/f`), null, 'what it says mends it');
  });
}
