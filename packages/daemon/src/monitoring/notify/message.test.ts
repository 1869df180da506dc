import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INCIDENT_CODES, type IncidentCode, WHOLE_FLEET } from '@idunn/authority';
import { hasInternalTerm } from '@idunn/client/words';
import { catalogue } from '@idunn/kernel';
import {
  fitted,
  type IncidentNotice,
  imageCheckMessage,
  incidentMessage,
  type Message,
  testMessage,
} from './message.ts';
import { linkTo } from './page-link.ts';

const ORIGIN = 'https://idunn.example.org';

const shown = (message: Message, origin: string | null = ORIGIN) =>
  fitted({ ...message, link: linkTo(message.place, origin) }, 2_000);

function about(code: IncidentCode, more: Partial<IncidentNotice> = {}): Message {
  const { reason: detail, remedy } = catalogue[code];
  const common = { schema: 'idunn.notice/v1', fleet: 'home', at: '2026-11-30T09:12:00Z', incident: 'inc-1' } as const;
  return incidentMessage({ ...common, target: 'shop', state: 'opened', code, detail, remedy, ...more }, () => '');
}

test('every incident begins with its app, and then has the app’s error and the way to its page', () => {
  for (const code of INCIDENT_CODES.filter((one) => one !== 'region-trouble')) {
    const message = about(code, { target: 'shop~2', error: 'KeyError: price' });
    const { title, detail, link, footer } = shown(message);
    assert.match(title, /^shop: [A-Z].{5,45} \[home\]$/);
    assert.match(detail, /^.*KeyError: price\n/);
    assert.ok(link.startsWith(`${ORIGIN}/services/shop?`), link);
    assert.doesNotMatch(footer, /SERVICE|~2/);
    assert.match(shown(message, null).link, /“idunn open shop” and choose [A-Z]/);
  }
});

test('no kind of notice has a term of the engine', () => {
  const incidents = INCIDENT_CODES.flatMap((code) =>
    ['shop', WHOLE_FLEET].flatMap((target) => [about(code, { target }), about(code, { target, state: 'closed' })]),
  );
  const refusals = Object.values(catalogue).map((why) => imageCheckMessage('home', 'shop', why));
  const texts = [...incidents, ...refusals, testMessage('home')].flatMap((message) =>
    [ORIGIN, null].flatMap((origin) => Object.values(shown(message, origin))),
  );
  assert.deepEqual(texts.filter(hasInternalTerm), []);
});

test('a link leads to the place that shows the trouble', () => {
  assert.equal(about('backup-failed').place.path, '/services/shop?tab=backups');
  assert.equal(about('deployment-failed', { transaction: 'tx-1' }).place.path, '/services/shop?transaction=tx-1');
  assert.equal(about('region-trouble', { target: 'web2' }).place.path, '/machines');
  assert.equal(about('disk-low', { target: WHOLE_FLEET }).place.path, '/machines');
  assert.equal(about('restarted-too-often', { target: 'observer' }).place.path, '/incidents');
});

test('an incident that an earlier release stored reads well', () => {
  const detail = 'tx-0123456789ab waits on act-0123456789ab to be active under epoch 4';
  assert.equal(about('restart-overdue', { detail }).detail, 'An operation waits on the app to be active');
});
