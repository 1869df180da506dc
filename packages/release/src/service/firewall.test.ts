import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CLOSED_PORTS_GRANT, firewallNotes, judgeFirewall, type PortAccess } from './firewall.ts';

const behindUfw = (port: number, state: PortAccess['state']): PortAccess => ({
  listen: { host: '0.0.0.0', port },
  state,
  obstacles: state === 'open' ? [] : [{ firewall: 'ufw', command: `ufw allow ${port}/tcp`, isSaved: true }],
});
const judged = (access: readonly PortAccess[], stops?: string, grants: readonly string[] = []) =>
  judgeFirewall({ target: 'shop', stops, grants }, firewallNotes('shop', 'web2', access));

test('a take-over is refused with the commands that open its ports, and with a way to go on', () => {
  const access = [behindUfw(80, 'closed'), behindUfw(443, 'closed'), behindUfw(22, 'open')];
  const { refusal } = judged(access, 'old');
  assert.match(refusal?.reason ?? '', /on web2 \(ufw\) closes ports 80, 443 of shop.*has not touched old/);
  assert.match(
    refusal?.remedy ?? '',
    /: ufw allow 80\/tcp && ufw allow 443\/tcp\n[^]*idunn up shop --grant closed-ports$/,
  );
  assert.notEqual(judged([behindUfw(80, 'limited')], 'old').refusal, null);

  const granted = judged(access, 'old', [CLOSED_PORTS_GRANT]);
  assert.deepEqual([granted.refusal, granted.warnings.length], [null, 1]);
});

test('unread rules stop no take-over, and it says that they are unread', () => {
  const { refusal, warnings } = judged([{ ...behindUfw(80, 'open'), state: 'unknown', unread: 'no nft.' }], 'old');
  assert.equal(refusal, null);
  assert.match(warnings.join(), /cannot tell whether a firewall on web2 closes port 80 of shop: no nft\. Try/);
});

test('any other deployment only warns, and not of a port that is open to listed addresses', () => {
  const { refusal, warnings } = judged([behindUfw(80, 'closed'), behindUfw(443, 'limited')]);
  assert.deepEqual([refusal, warnings.length], [null, 1]);
  assert.match(warnings.join(), /closes port 80 of shop.*ufw allow 80\/tcp$/);
});
