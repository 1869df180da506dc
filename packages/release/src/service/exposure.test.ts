import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AnyPlan, Binding } from '@idunn/config';
import { questionsOf } from '@idunn/kernel';
import { publicUdpRanges } from '../project/published-ports.ts';
import { whyExposed } from './exposure.ts';
import type { PlanAccess, PortAccess } from './firewall.ts';

const planOf = (route: object | null, tree = 'new', grants: readonly string[] = [], more: object = {}): AnyPlan =>
  ({
    target: 'shop',
    source: { tree },
    route: route && { protocol: 'http', names: [], listen: { host: '127.0.0.1', port: 8_000 }, ...route },
    launch: { manager: { driver: 'compose', grants, ports: [], ...more } },
  }) as unknown as AnyPlan;

const at = (port: number, facts: Partial<PortAccess>): PortAccess[] => [
  { listen: { host: '0.0.0.0', port }, state: 'open', obstacles: [], ...facts },
];
const GUARDED: PlanAccess = { tcp: at(8_122, { isGuardedForDocker: true }), udp: at(53, { state: 'closed' }) };

function asked(plan: AnyPlan, served: AnyPlan | null = null, more: object = {}, rules = GUARDED): readonly string[] {
  const binding = { target: 'shop', source: {}, workload: {}, ...more } as Binding;
  return questionsOf(whyExposed(binding, { plan, served }, rules)).map(({ consent }) => consent);
}

const LISTED = { allow: ['192.0.2.0/24'] };
const STREAM = { protocol: 'tcp', listen: { host: '0.0.0.0', port: 25 } };

test('a list of addresses asks whether the programs of the machine may name the client', () => {
  assert.deepEqual(asked(planOf(LISTED)), ['local-proxy']);
  assert.deepEqual(asked(planOf({ websites: [{ name: 'admin', names: ['admin.example.org'], ...LISTED }] })), [
    'local-proxy',
  ]);
  for (const route of [{}, { allow: ['127.0.0.1'] }, { ...LISTED, trustedProxies: ['127.0.0.1'] }])
    assert.deepEqual(asked(planOf(route)), []);
});

test('a public TCP route asks unless it tells the service its clients', () => {
  assert.deepEqual(asked(planOf(STREAM)), ['hidden-clients']);
  for (const route of [{ protocol: 'tcp' }, { ...STREAM, proxyProtocol: true }])
    assert.deepEqual(asked(planOf(route)), []);
  assert.deepEqual(asked(planOf(STREAM), null, { accept: ['hidden-clients'] }), []);
});

test('only a public UDP port that the firewall closes is a question, and a range is sampled to its ends', () => {
  const withGrant = (grant: string): AnyPlan => planOf(null, 'new', [grant]);
  assert.deepEqual(asked(withGrant('port:0.0.0.0:53/udp')), ['bypass-firewall:53/udp']);
  for (const grant of ['port:127.0.0.1:53/udp', 'port:0.0.0.0:54/udp', 'port:0.0.0.0:53'])
    assert.deepEqual(asked(withGrant(grant)), []);
  const ports = publicUdpRanges(withGrant('port:0.0.0.0:10000-20000/udp'))[0]?.samples.map(({ port }) => port);
  assert.deepEqual([ports?.length, ports?.[0], ports?.at(-1)], [16, 10_000, 20_000]);
});

test('what served starts again unasked, but not more open than it was', () => {
  assert.deepEqual(asked(planOf(STREAM), planOf(STREAM)), []);
  assert.deepEqual(asked(planOf(STREAM), planOf(STREAM, 'old')), ['hidden-clients']);
  assert.deepEqual(asked(planOf(STREAM), planOf({ protocol: 'tcp' })), ['hidden-clients']);
});

const PUBLIC = { listen: { host: '0.0.0.0', port: 8_122 } };

test('a public port that only the rules for Docker guard is a question', () => {
  assert.deepEqual(asked(planOf(PUBLIC)), ['bypass-firewall:8122/tcp']);
  assert.deepEqual(asked(planOf(null, 'new', [], { ports: [PUBLIC] })), ['bypass-firewall:8122/tcp']);
  assert.deepEqual(asked(planOf({ ...PUBLIC, names: ['shop.example.org'] })), []);
});

test('a commit that closes the port of a public website is a question, unless its route is closed too', () => {
  const route = { listen: { host: '0.0.0.0', port: 8_080 } };
  const served = planOf(route, 'old', [], { publicWebsites: [''] });
  assert.deepEqual(asked(planOf(route), served), ['stay-open:8080']);
  assert.deepEqual(asked(planOf(route, 'new', [], { publicWebsites: [''] }), served), []);
  assert.deepEqual(asked(planOf({}), served), []);
  assert.deepEqual(asked(planOf({ ...route, names: ['shop.example.org'] }), served), []);
  assert.deepEqual(asked(planOf(route), planOf(route, 'old')), []);
});

test('a new port asks if rules that were not read may close it, and not on a machine without a firewall', () => {
  const publishing = (tree: string) => planOf(PUBLIC, tree, ['port:0.0.0.0:53/udp']);
  const askedWith = (facts: Partial<PortAccess>, served: AnyPlan | null = null) => {
    const unknown = { state: 'unknown', unread: 'nft failed.', ...facts } as const;
    return asked(publishing('new'), served, {}, { tcp: at(8_122, unknown), udp: at(53, unknown) });
  };
  const [udp, tcp] = ['bypass-firewall:53/udp', 'bypass-firewall:8122/tcp'];
  assert.deepEqual(askedWith({}), []);
  assert.deepEqual(askedWith({ mayHaveOtherRules: true }), [udp, tcp]);
  assert.deepEqual(askedWith({ mayHaveOtherRules: true }, publishing('old')), []);
  assert.deepEqual(askedWith({ mayHaveOtherRules: true, isGuardedForDocker: true }), [tcp, udp]);
  assert.deepEqual(askedWith({ isGuardedForDocker: true }), [tcp]);
  assert.deepEqual(askedWith({ obstacles: [{ firewall: 'ufw', command: '', isSaved: true }] }), [udp]);
});
