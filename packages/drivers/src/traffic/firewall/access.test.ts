import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { findProgram } from '@idunn/kernel';
import { entrancesOf } from './entrances.ts';
import { dockerUserChain, iptablesInputChains } from './iptables-rules.ts';
import { SEARCH_PATH } from './nft.ts';
import { nftInputChains } from './nft-rules.ts';
import { obstaclesTo } from './obstacles.ts';
import type { Packet } from './packet.ts';
import { passageThrough } from './passage.ts';
import { ACCEPT_RULE, replaceTable } from './table.ts';

/** Runs a program in namespaces that end with it, so that the machine's own rules stay untouched. */
const isolated = (...argv: readonly string[]) =>
  spawnSync('unshare', ['--net', '--mount', ...argv], { encoding: 'utf8', env: { PATH: SEARCH_PATH } });
const skip =
  isolated('sh', '-c', 'nft add table inet t && iptables -L').status !== 0 && 'it needs nft, iptables and root';

const USUAL = 'ct state established,related accept; ct state invalid drop; iif lo accept; udp dport 443 accept;';
const table = (policy: string, rules: string, more = '', head = 'inet t', priority = 0): string =>
  `table ${head} { ${more} chain input { type filter hook input priority ${priority}; policy ${policy}; ${rules} }; };`;
const PACKET: Packet = {
  protocol: 'tcp',
  family: 'ip',
  device: 'eth0',
  address: '192.0.2.1',
  port: 443,
  isMarked: true,
  isFromStranger: true,
};

test('a rule for one protocol says nothing about the other', { skip }, () => {
  const rules = table('drop', 'tcp dport 443 accept; udp dport 53 accept;');
  const listing = JSON.parse(isolated('sh', '-c', 'nft -- "$0" && nft --json list ruleset', rules).stdout);
  const statesOf = (protocol: 'tcp' | 'udp') =>
    [443, 53].flatMap((port) =>
      nftInputChains([listing], { ...PACKET, protocol, port }).map((chain) => passageThrough(chain).state),
    );
  assert.deepEqual([statesOf('tcp').join(), statesOf('udp').join()], ['open,closed', 'closed,open']);
});

for (const [state, rules] of [
  ['closed', table('drop', `${USUAL} tcp dport 22 accept;`)],
  ['open', table('drop', `${USUAL} ${ACCEPT_RULE};`)],
  ['closed', table('drop', `${ACCEPT_RULE};`, '', 'inet t', -300)],
  ['open', table('drop', 'tcp dport { 22, 400-500 } accept;')],
  ['closed', table('accept', 'tcp dport != 22 counter reject;')],
  ['closed', table('drop', 'ip saddr 10.0.0.0/8 accept; iifname "tailscale*" accept; ip6 nexthdr tcp accept;')],
  ['limited', table('drop', 'ip saddr 10.0.0.0/8 tcp dport 443 accept;')],
  ['open', table('accept', 'ip saddr @banned drop;', 'set banned { type ipv4_addr; };')],
  ['unknown', table('accept', 'tcp dport @s drop;', 'set s { type inet_service; };')],
  ['unknown', table('drop', 'meta hour "08:00"-"18:00" accept;')],
  ['closed', table('drop', 'ct state vmap { established : accept, invalid : drop }; icmp type echo-request accept;')],
  ['open', table('drop', 'ct state vmap { new : jump c };', `chain c { ${ACCEPT_RULE}; };`)],
  ['open', table('drop', 'jump c; accept;', 'chain c { tcp dport 443 return; drop; };')],
  ['closed', table('drop', 'goto c; accept;', 'chain c { tcp dport 22 accept; };')],
  ['closed', table('accept', 'iifname vmap { eth0 : drop, eth1 : accept };')],
  ['open', table('accept', 'tcp dport 443 limit rate over 100/second drop; ip daddr 224.0.0.0/4 drop;')],
  ['open', table('drop', '', '', 'ip6 t')],
] as const) {
  test(`${state}: ${rules}`, { skip }, () => {
    const own = replaceTable('f', {
      app: ['0.0.0.0', '::', '10.0.0.1', 'fd00::1'].map((host) => ({ host, port: 443 })),
    });
    const list = 'nft -- "$0" && nft --json --terse list ruleset';
    const { stdout, stderr } = isolated('sh', '-c', list, `${rules}\n${own.join(' ')}`);
    assert.equal(stderr, '');
    const states = nftInputChains([JSON.parse(stdout)], PACKET).map((chain) => passageThrough(chain).state);
    assert.equal(states.find((one) => one !== 'open') ?? 'open', state);
  });
}

test('obstaclesTo names a chain that drops all or some of the clients', { skip }, () => {
  const obstaclesIn = (rules: string) => {
    const { stdout } = isolated('sh', '-c', 'nft -- "$0" && nft --json list ruleset', table('drop', rules));
    return obstaclesTo(stdout, { host: '::', port: 443 });
  };
  assert.deepEqual(obstaclesIn(`${ACCEPT_RULE};`), []);
  assert.deepEqual(obstaclesIn(USUAL), [{ chain: 'inet t input', drops: 'all' }]);
  assert.deepEqual(obstaclesIn('ip saddr 10.0.0.0/8 accept;'), [{ chain: 'inet t input', drops: 'some' }]);
});

test('a rule of iptables counts by its conditions, and not by its comment', () => {
  const stateOf = (...rules: readonly string[]) =>
    iptablesInputChains('iptables', ['*filter', ':INPUT DROP [0:0]', ...rules].join('\n'), PACKET).map(
      (chain) => passageThrough(chain).state,
    )[0];
  assert.equal(stateOf('-A INPUT -m mark --mark 0x1000000/0x1000000 -j ACCEPT'), 'open');
  assert.equal(stateOf('-A INPUT -p tcp -m multiport --dports 80,440:450 -j ACCEPT'), 'open');
  assert.equal(stateOf('-A INPUT -p tcp -m tcp ! --dport 443 -j ACCEPT', '-A INPUT -j LOG --log-level 4'), 'closed');
  assert.equal(stateOf('-A INPUT -p udp -m comment --comment "a \\" -j ACCEPT" -j ACCEPT'), 'closed');
  assert.equal(stateOf('-A INPUT -p tcp ! --tcp-flags FIN,SYN,RST,ACK SYN -j DROP', '-A INPUT -j ACCEPT'), 'open');
  assert.equal(stateOf('-A INPUT -m set --match-set cdn src -p tcp -m tcp --dport 443 -j ACCEPT'), 'limited');
  assert.equal(stateOf('-A INPUT -m time --timestart 08:00:00 -j ACCEPT'), 'unknown');
});

test('visitors come by the devices that face the internet, or by the one that has the address', () => {
  const addresses = [
    { device: 'eth0', address: '10.0.0.5', hasDefaultRoute: true },
    { device: 'eth0', address: '2001:db8::5', hasDefaultRoute: true },
    { device: 'docker0', address: '172.17.0.1', hasDefaultRoute: false },
    { device: 'tailscale0', address: '100.70.0.1', hasDefaultRoute: false },
  ];
  const ways = (host: string) => entrancesOf(host, addresses).map((one) => [one.address, one.isFromStranger].join());
  assert.deepEqual(ways('0.0.0.0'), ['10.0.0.5,true']);
  assert.deepEqual(ways('::'), ['10.0.0.5,true', '2001:db8::5,true']);
  assert.deepEqual(ways('100.70.0.1'), ['100.70.0.1,false']);
});

/** Compares Idunn's reading of each firewall with a real connection, and checks that its command opens the port. */
function visit(cases: readonly (readonly [script: string, state: string, ...commands: string[]])[]): void {
  const program = [process.execPath, '--conditions=source', join(import.meta.dirname, 'testing/visit.ts')];
  const { stdout, stderr, status } = isolated(...program, ...cases.map(([script]) => script));
  assert.equal(status, 0, stderr);
  assert.deepEqual(
    JSON.parse(stdout),
    cases.map(([, state, ...commands]) => ({ state, before: state === 'open', commands, after: 'open' })),
  );
}

test('a visitor connects exactly if the port is read as open, and the command opens a closed one', { skip }, () => {
  const ports = (list: string) =>
    table('drop', 'tcp dport @s accept;', `set s { type inet_service; elements = { ${list} }; };`);
  const [byIptables, byNft] = [
    'iptables -I INPUT -p tcp --dport 443 -j ACCEPT',
    'nft insert rule inet t input tcp dport 443 accept',
  ];
  visit([
    ['iptables -A INPUT -i docker0 -j DROP; iptables -A INPUT -s 203.0.113.9 -j REJECT', 'open'],
    [
      'iptables -A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT; iptables -A INPUT -i eth+ -j DROP',
      'closed',
      byIptables,
    ],
    [`nft '${ports('22, 443')}'`, 'open'],
    [`nft '${ports('22')}'; iptables -A INPUT -j REJECT`, 'closed', byIptables, byNft],
  ]);
});

test('the same holds for ufw', { skip: skip || (findProgram('ufw', SEARCH_PATH) === null && 'it needs ufw') }, () => {
  // ufw gets a copy of its settings, and leaves the kernel's settings and modules alone.
  const ownFiles =
    'cp -a /etc/ufw /run/ufw; mount --bind /run/ufw /etc/ufw; ' +
    'grep -v "^IPT_" /etc/default/ufw > /run/defaults; mount --bind /run/defaults /etc/default/ufw';
  const ufw = (...rules: readonly string[]) =>
    ['--force reset', ...rules, '--force enable'].map((words) => `ufw ${words}`).join('; ');
  const [opens, overrides] = ['ufw allow 443/tcp', 'ufw prepend allow 443/tcp && ufw allow 443/tcp'];
  visit([
    [`${ownFiles}; ${ufw('allow 22/tcp', 'allow from 10.0.0.0/8', 'allow in on docker0')}`, 'closed', opens],
    [ufw('limit 443/tcp'), 'open'],
    [ufw('allow from 198.51.100.0/24 to any port 443'), 'limited', opens],
    [ufw('deny 443'), 'closed', overrides],
    [ufw('deny 443/tcp'), 'closed', overrides],
  ]);
});

test('a rule of DOCKER-USER guards a port unless it is for another port, or only bans some senders', () => {
  const guards = (rule: string): boolean => {
    const saved = `*filter\n:INPUT DROP [0:0]\n-A DOCKER-USER ${rule}\n-A DOCKER-USER -j RETURN\nCOMMIT\n`;
    return dockerUserChain('iptables', saved, PACKET).some((chain) => passageThrough(chain).state !== 'open');
  };
  const toPort = (port: number): string => `-i eth0 -p tcp -m conntrack --ctorigdstport ${port} -j DROP`;
  for (const rule of [toPort(443), '! -s 192.0.2.0/24 -i eth0 -j DROP', '-p tcp -m tcp --dport 80 -j REJECT'])
    assert.equal(guards(rule), true, rule);
  for (const rule of [toPort(25), '-s 198.51.100.7/32 -j DROP', '-j RETURN']) assert.equal(guards(rule), false, rule);
});
