// Lets Idunn deploy broken upgrades, each on the same sound state.
import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { hostFile } from '../../../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { type App, use } from './app.ts';
import type { BrokenUpgrade } from './broken-upgrade.ts';
import { withCheck } from './browser.ts';
import { DeployedApp, type Deployment } from './deployed.ts';
import { brokenRelease, type Release, soundRelease } from './release.ts';
import type { Results } from './results.ts';
import type { Group } from './selection.ts';

/** With `hasCheck`, the compose file has the owner's check in a browser. */
export async function upgradeBadly(scope: Scope, group: Group, hasCheck: boolean, results: Results): Promise<void> {
  const { app, version, upgrades } = group;
  const complete = (release: Release): Release => (hasCheck ? withCheck(app, release) : release);
  const deployed = await DeployedApp.start(scope, app, complete(soundRelease(app, version)), results.search);
  if (hasCheck) await passCheck(deployed, app, complete(soundRelease(app, version)));
  const backup = join(await mkdtemp(hostFile('backup-')), 'sound.tar.gz');
  await deployed.must('backup', '--to', backup);
  for (const upgrade of upgrades) {
    await deployed.commit(complete(brokenRelease(upgrade)));
    const deployment = await deployed.up();
    record(results, upgrade, hasCheck, deployment);
    const isLive = deployment.verdict !== 'stopped';
    if (isLive && upgrade === upgrades.at(-1)) break;
    if (isLive) await deployed.must('restore', '--from', backup, '--with-code');
    // After a stop, this shows that the upgrade has not reached the users.
    await use(app, deployed);
    if (!isLive) assert.ok(!(await upgrade.isBroken(deployed)), `${upgrade.name} was stopped, but has done harm`);
  }
  await deployed.searchEverywhere();
}

/** A check that fails on every copy would stop every upgrade, so it must first let a harmless change through. */
async function passCheck(deployed: DeployedApp, app: App, { images, files }: Release): Promise<void> {
  const changed = files['compose.yaml']?.replace('\n  web:\n', '\n  web:\n    labels: { changed: "yes" }\n') ?? '';
  await deployed.commit({ images, files: { ...files, 'compose.yaml': changed } });
  const { verdict, text } = await deployed.up();
  assert.notEqual(verdict, 'stopped', `the check stopped a sound change: ${text}`);
  await use(app, deployed);
}

function record(results: Results, upgrade: BrokenUpgrade, hasCheck: boolean, { verdict, text }: Deployment): void {
  const { name, app, kind } = upgrade;
  (hasCheck ? results.checked : results.broken).push({ name, app, verdict });
  results.note(
    `${name} (${kind})${hasCheck ? ' with the check' : ''}: ${verdict === 'passed' ? 'MISSED' : verdict} ${text}`,
  );
}
