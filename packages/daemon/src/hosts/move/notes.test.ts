import assert from 'node:assert/strict';
import { test } from 'node:test';
import { examplePlan } from '@idunn/config/testing';
import { questionsOnOutside, visitorNotes } from './notes.ts';

test('a move names the domains and the ports of all websites', () => {
  const plan = examplePlan();
  assert.ok(plan.route);
  const website = { listen: plan.route.listen, tls: null, redirect: null };
  const websites = [
    { ...website, name: 'api', names: ['a.org', 'api.a.org'], prefixes: ['/api'] },
    { ...website, name: 'admin', names: [], listen: { host: '0.0.0.0', port: 9_000 } },
  ];
  const moved = { ...plan, route: { ...plan.route, names: ['a.org'], tls: null, websites } };
  assert.deepEqual(visitorNotes({ service: plan.target, to: 'raven', isRecovery: false }, [moved], ['203.0.113.9']), [
    'In DNS, replace the records of a.org and api.a.org with an A record that points to 203.0.113.9.',
    'Send its clients to raven, where it listens on 0.0.0.0:9000.',
  ]);
});

test('each host path and external volume is one question, however many projects write it', () => {
  const plan = examplePlan();
  assert.ok(plan.state);
  const { state } = plan;
  const writing = (...unprotected: string[]) => ({
    ...plan,
    state: { ...state, project: { volumes: [], unprotected } },
  });
  const asked = (...plans: ReturnType<typeof writing>[]) =>
    questionsOnOutside({ from: 'raven', to: 'wolf' }, plans).map(({ consent }) => consent);
  assert.deepEqual(asked(writing()), []);
  assert.deepEqual(asked(writing('/srv/media', '/mnt/a'), writing('/srv/media')), ['leave:/srv/media', 'leave:/mnt/a']);
});
