import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { userUnits } from './units.ts';

/** Answers as systemd does for a unit that is named after its two states. The manual's proof has the real one. */
const SYSTEMCTL = `#!/bin/sh
echo "$*" >> "$XDG_CONFIG_HOME/asked"
for unit; do :; done
[ "$unit" != away ] || { echo 'Failed to connect to bus' >&2; exit 1; }
[ "$unit" != inactive/ ] || echo LoadState=not-found
case $unit in *:*) printf 'LoadState=loaded\\nTriggeredBy=%s\\n' "\${unit#*:}"; unit=\${unit%:*} ;; esac
printf 'ActiveState=%s\\nUnitFileState=%s\\n' "\${unit%/*}" "\${unit#*/}"
`;

function system(t: TestContext) {
  const top = mkdtempSync(join(tmpdir(), 'idunn-units-'));
  t.after(() => rmSync(top, { recursive: true }));
  writeFileSync(join(top, 'systemctl'), SYSTEMCTL, { mode: 0o755 });
  return { top, units: userUnits({ PATH: top, XDG_CONFIG_HOME: top }) };
}

test('a replaced unit must be seen neither enabled nor active', async (t) => {
  const { units } = system(t);
  const off = await units.checkReplaced(['inactive/disabled', 'failed/masked', 'inactive/']);
  assert.deepEqual(off, { ok: true, value: { missing: ['inactive/'] } });
  for (const [name, why] of [
    ['inactive/enabled', /is enabled/],
    ['activating/disabled', /is active/],
    ['away', /cannot be read: .*Failed to connect/],
  ] as const) {
    const checked = await units.checkReplaced(['inactive/', name]);
    assert.match(checked.ok ? '' : checked.refusal.reason, why);
  }
});

test('a timer or socket that starts a replaced unit must be off too', async (t) => {
  const { units } = system(t);
  // The unit's triggers follow the colon.
  assert.ok((await units.checkReplaced(['inactive/static:inactive/disabled'])).ok);
  const checked = await units.checkReplaced(['inactive/static:inactive/disabled active/enabled']);
  assert.match(checked.ok ? '' : checked.refusal.remedy, /disable --now active\/enabled$/);
});

test('the unit quotes its words, and leaves the programs running', async (t) => {
  const { top, units } = system(t);
  const file = join(top, 'systemd/user/idunn-home.raven.service');
  assert.ok((await units.install({ name: 'home.raven', argv: ['/usr/bin/node', '/my agent/100% $ü', 'run'] })).ok);
  assert.match(
    readFileSync(file, 'utf8'),
    /^ExecStart="\/usr\/bin\/node" "\/my agent\/100%% \$\$ü" "run"$[^]*^KillMode=process$/m,
  );
  assert.match(readFileSync(join(top, 'asked'), 'utf8'), /daemon-reload\n--user enable .*\n--user restart /);
  assert.ok((await units.uninstall('home.raven')).ok);
  assert.equal(existsSync(file), false);
});
