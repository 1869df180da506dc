import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InspectedContainer } from '../inspected.ts';
import { LABEL } from '../names.ts';
import { chooseContainer } from './choose.ts';
import { describeContainers } from './describe.ts';
import { noteAfter } from './events.ts';
import { type ContainerNote, FIRST_NOTE } from './notes.ts';

const AT = '2030-01-01T00:00:00.000Z';
const outline = {
  website: { service: 'web', port: 80 },
  ports: [],
  services: ['db', 'migrate', 'web'].map((name) => ({ name, image: null, isOneOff: name === 'migrate' })),
};

const container = (
  service: string,
  state: Partial<InspectedContainer['State']> = {},
  number = 1,
): InspectedContainer => ({
  Id: `${service}${number}`,
  Name: service,
  Created: AT,
  Image: 'sha256:0',
  State: {
    Status: 'running',
    Running: true,
    Pid: 9,
    ExitCode: 0,
    OOMKilled: false,
    StartedAt: AT,
    FinishedAt: AT,
    ...state,
  },
  Config: { Tty: false, Labels: { [LABEL.service]: service, 'com.docker.compose.container-number': `${number}` } },
  HostConfig: { NetworkMode: 'default' },
});
const exited = (ExitCode: number) => ({ Status: 'exited', Running: false, Pid: 0, ExitCode });

function described(
  all: readonly InspectedContainer[] | null,
  { note = FIRST_NOTE, isSettled = true, nowMs = 0, admittedMs = 0 } = {},
) {
  const found = all && all.map((one) => ({ container: one, note }));
  return describeContainers(found, { outline, isSettled, nowMs, admittedMs }).map(
    (one) => `${one.name} ${one.state} ${one.trouble}`,
  );
}

function noteOf(actions: string): ContainerNote {
  let [note, before] = [FIRST_NOTE, new Set<string>()];
  for (const action of actions.split(' ')) {
    note = noteAfter(note, { target: 'shop', id: 'a', action, atMs: 0, exitCode: 137 }, before);
    before = action === 'start' ? new Set() : before.add(action);
  }
  return note;
}

test('a finished or skipped one-off is no trouble, but an ended or missing container is', () => {
  assert.deepEqual(described([container('migrate', exited(0)), container('web', exited(2))]), [
    'web exited exited with code 2',
    'db absent is missing',
    'migrate completed null',
  ]);
  assert.deepEqual(described([], { isSettled: false }), ['web absent null', 'db absent null', 'migrate absent null']);
});

test('a silent engine makes every container unknown', () => {
  assert.deepEqual(described(null), ['web unknown null', 'db unknown null', 'migrate unknown null']);
});

test('a container is unhealthy only if a check has failed, which a freeze does not cause', () => {
  const withStreak = (FailingStreak: number) =>
    described([container('web', { Health: { Status: 'unhealthy', FailingStreak } })])[0];
  assert.deepEqual([withStreak(0), withStreak(3)], ['web running null', 'web running fails its health check']);
});

test('three crashes are trouble while the container runs again, until it has been calm; stops are not', () => {
  const note = noteOf('start die start die start oom die start');
  assert.equal(note.restarts, 3);
  const web = [container('web')];
  assert.equal(described(web, { note })[0], 'web running keeps crashing, and last was killed for lack of memory');
  assert.equal(described(web, { note, nowMs: 60_000 })[0], 'web running null');
  assert.equal(described(web, { note, admittedMs: 1 })[0], 'web running null');
  const stopped = noteOf('start kill die start kill die start kill die start');
  assert.deepEqual([stopped.crashes, stopped.stops, note.stops], [[], 3, undefined]);
});

test('a command runs in the named container or the website’s, and a wrong name lists the right ones', () => {
  const all = [container('db', exited(1)), container('web', exited(1)), container('web', {}, 2)];
  const chosen = (name?: string): string => {
    const found = chooseContainer('shop', all, outline, name);
    return found.ok ? found.value.Id : found.refusal.reason;
  };
  assert.deepEqual([chosen(), chosen('web-2')], ['web2', 'web2']);
  assert.match(chosen('db'), /db of shop is not running/);
  assert.match(chosen('dbb'), /no container dbb\. It has db, web-1, web-2\./);
});
