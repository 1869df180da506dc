import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { obstaclesTo } from './passage.ts';
import { ACCEPT_RULE, replaceTable } from './table.ts';

/** Loads the rules into a network namespace that ends with the listing. */
const listed = (rules: string) =>
  spawnSync('unshare', ['--net', 'sh', '-c', 'nft -- "$0" && nft --json --terse list ruleset', rules], {
    encoding: 'utf8',
  });
const skip = listed('add table inet t').status !== 0 && 'it needs nft and a network namespace';

const USUAL = 'ct state established,related accept; ct state invalid drop; iif lo accept; udp dport 443 accept;';
const table = (policy: string, rules: string, more = '', head = 'inet t', priority = 0): string =>
  `table ${head} { ${more} chain input { type filter hook input priority ${priority}; policy ${policy}; ${rules} }; };`;

for (const [drops, rules] of [
  ['none', ''],
  ['all', table('drop', `${USUAL} tcp dport 22 accept;`)],
  ['none', table('drop', `${USUAL} ${ACCEPT_RULE};`)],
  ['all', table('drop', `${ACCEPT_RULE};`, '', 'inet t', -300)],
  ['none', table('drop', 'tcp dport { 22, 400-500 } accept;')],
  ['all', table('accept', 'tcp dport != 22 counter reject;')],
  ['some', table('drop', 'ip saddr 10.0.0.0/8 accept;')],
  ['some', table('accept', 'tcp dport @s drop;', 'set s { type inet_service; };')],
  ['all', table('drop', 'ct state vmap { established : accept, invalid : drop }; icmp type echo-request accept;')],
  ['none', table('drop', 'ct state vmap { new : jump c };', `chain c { ${ACCEPT_RULE}; };`)],
  ['none', table('drop', 'jump c; accept;', 'chain c { tcp dport 443 return; drop; };')],
  ['all', table('drop', 'goto c; accept;', 'chain c { tcp dport 22 accept; };')],
  ['some', table('accept', 'iifname vmap { eth0 : accept, eth1 : drop };')],
  ['none', table('drop', '', '', 'ip6 t')],
] as const) {
  test(`drops ${drops}: ${rules}`, { skip }, () => {
    const own = replaceTable('f', {
      app: ['0.0.0.0', '::', '10.0.0.1', 'fd00::1'].map((host) => ({ host, port: 443 })),
    });
    const { stdout, stderr } = listed(`${rules}\n${own.join(' ')}`);
    assert.equal(stderr, '');
    const found = obstaclesTo(stdout, { host: '0.0.0.0', port: 443 });
    assert.deepEqual(found, drops === 'none' ? [] : [{ chain: 'inet t input', drops }]);
  });
}
