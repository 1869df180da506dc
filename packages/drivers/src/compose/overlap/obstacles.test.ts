import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ModelService } from '../model.ts';
import { describeCauses, type Neighbour, type WebsiteChange, whyNotSideBySide } from './obstacles.ts';

const DATABASE: Neighbour = { service: 'db', isKept: true, listens: true, programs: ['postgres'] };
const WORKER: Neighbour = { service: 'worker', isKept: false, listens: false, programs: ['ruby'] };

function causeOf(more: Partial<WebsiteChange>, web: ModelService = {}, worker: ModelService = {}): string {
  const model = { services: { web, worker, db: {} } };
  const usual = { isReplaced: true, hasOtherPort: false, programs: ['puma'], neighbours: [DATABASE, WORKER] };
  const causes = whyNotSideBySide({ website: 'web', before: model, after: model, ...usual, ...more });
  return causes.length === 0 ? '' : describeCauses(causes);
}

test('a worker may be replaced under the old website, but no server', () => {
  assert.equal(causeOf({}), '');
  assert.match(causeOf({ neighbours: [{ ...DATABASE, isKept: false }] }), /^db is replaced.* may need\.$/);
  const behindProxy = { isReplaced: false, programs: ['nginx'], neighbours: [{ ...WORKER, listens: true }] };
  assert.match(causeOf(behindProxy), /--website/);
});

test('what only one container can have matters only if the website is replaced', () => {
  const websites: readonly ModelService[] = [
    { network_mode: 'host' },
    { deploy: { replicas: 2 } },
    { ports: [{ target: 53, protocol: 'udp' }] },
    { networks: { default: { ipv4_address: '10.0.0.2' } } },
    { devices: ['/dev/ttyUSB0'] },
    { volumes_from: ['db'] },
  ];
  for (const web of websites) {
    assert.match(causeOf({}, web), /rules out a second container/);
    assert.equal(causeOf({ isReplaced: false }, web), '');
  }
  assert.match(causeOf({}, {}, { network_mode: 'service:web' }), /shared namespace/);
  assert.match(causeOf({ hasOtherPort: true }), /second published port/);
});

test('a changed mount or a proxy that remembers the address causes a pause', () => {
  const before = { services: { web: { volumes: [{ type: 'bind', source: '/a', target: '/a' }] } } };
  assert.match(causeOf({ before }), /changes the volumes or networks/);
  assert.match(causeOf({ neighbours: [{ ...DATABASE, service: 'front', programs: ['sh', 'nginx'] }] }), /^front may/);
  assert.equal(causeOf({ neighbours: [{ ...DATABASE, service: 'admin', programs: ['apache2'] }] }), '');
});

test('the advice covers every cause, or there is none', () => {
  const front = { ...DATABASE, service: 'front', programs: ['nginx'] };
  assert.match(
    causeOf({ hasOtherPort: true, neighbours: [front] }, { devices: ['/dev/ttyUSB0'] }),
    /^\(1\) web .* port and access to devices.*\(2\) front may.*all of this: \(1\) take.*\(2\) remove front/,
  );
  const withoutRemedy = causeOf({ hasOtherPort: true, neighbours: [{ ...DATABASE, isKept: false }] });
  assert.match(withoutRemedy, /db is replaced.*second published port/);
  assert.doesNotMatch(withoutRemedy, /To avoid/);
  assert.doesNotMatch(describeCauses([{ because: 'x'.repeat(990), remedy: 'do what would be cut off' }]), /To avoid/);
});
