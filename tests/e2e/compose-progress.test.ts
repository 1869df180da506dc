// The progress of a deployment's long copies.
import assert from 'node:assert/strict';
import { globSync, readFileSync, readlinkSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { enterComposeHost } from './lib/compose-host.ts';
import { GUESTBOOK_COMPOSE, liveGuestbook, shown } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

/** A copy reports its progress once it has run for a second. */
const LONG_COPY_MS = 1_100;

/** The old website cannot start on migrated data. The new one starts only on a copy, which has no default route. */
const websiteUnless = (condition: string) => ({
  'web/Dockerfile': `FROM busybox\nCOPY www /www\nCMD ["sh", "-c", "${condition} && exit 3; exec httpd -f -h /www"]\n`,
});
const MIGRATING = GUESTBOOK_COMPOSE.replace(
  '  sidecar:',
  `    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate: { image: busybox, command: touch /entries/migrated, volumes: ["entries:/entries"] }
  sidecar:`,
);

/** Whether the process is a copier that has the large file open. This test has a pid namespace of its own. */
function isCopying(directory: string): boolean {
  try {
    if (!readFileSync(`${directory}/cmdline`, 'latin1').includes('data-copier')) return false;
    return globSync(`${directory}/fd/*`).some((link) => readlinkSync(link).endsWith('/large'));
  } catch {
    return false;
  }
}

/** Makes each copy a long one, as a slow disk would. */
async function slowCopies(signal: AbortSignal): Promise<void> {
  const slowed = new Set<string>();
  while (!signal.aborted) {
    const copier = globSync('/proc/[0-9]*').find((directory) => !slowed.has(directory) && isCopying(directory));
    if (copier === undefined) {
      await pause(1);
      continue;
    }
    slowed.add(copier);
    const pid = Number(copier.split('/')[2]);
    process.kill(pid, 'SIGSTOP');
    await pause(LONG_COPY_MS);
    process.kill(pid, 'SIGCONT');
  }
}

test('the rehearsal’s copy, the snapshot and the undo each tell how far they are', { skip }, async (t) => {
  const project = await liveGuestbook(t, websiteUnless('[ -e /entries/migrated ]'));
  // The first backup would bring the large file into the snapshot, and leave the deployment nothing to copy.
  await until(
    () => project.must('backup', 'guestbook', '--list'),
    (listed) => /UTC +scheduled/.test(listed),
    { againMs: 500 },
  );
  const fill = `head -c ${120 * 1_024 ** 2} /dev/urandom > /entries/large`;
  await project.must('exec', 'guestbook', 'sidecar', '--', 'sh', '-c', fill);
  await project.commit({ 'compose.yaml': MIGRATING, ...websiteUnless("grep -q '^eth0.00000000' /proc/net/route") });
  const done = new AbortController();
  const [{ out }] = await Promise.all([
    project.idunn('up', 'guestbook', '--json').finally(() => done.abort()),
    slowCopies(done.signal),
  ]);

  const events = out.trimEnd().split('\n');
  const between = (from: RegExp, to: RegExp): string => {
    const [first, last] = [from, to].map((pattern) => events.findIndex((event) => pattern.test(event)));
    assert.ok(first !== -1 && last !== -1, out);
    return events.slice(first, last).join('\n');
  };
  const [preparing, started] = [/preparing the snapshot/, /"phase":"write-lease-granted"/];
  const timeLeft = /copying the data, \d+ % of 12\d MiB, about .* left/;
  assert.match(between(/"step":"trial"/, preparing), timeLeft);
  assert.match(between(preparing, started), /copying the data, \d+ MiB so far/);
  assert.match(between(started, /"event":"outcome"/), timeLeft);
  assert.equal(await shown(project), 'one: first');
});
