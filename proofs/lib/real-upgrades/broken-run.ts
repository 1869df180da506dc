// Lets Idunn deploy broken upgrades, each on the same sound state.
import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { hostFile } from '../../../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { use } from './app.ts';
import type { BrokenUpgrade } from './broken-upgrade.ts';
import { withCheck } from './browser.ts';
import { DeployedApp } from './deployed.ts';
import { brokenRelease, type Release, soundRelease } from './release.ts';
import { namesOf, type Results } from './results.ts';
import type { Group, Selection } from './selection.ts';

/** Tries each upgrade with the default settings, and then those that got through with the owner's check. */
export async function upgradeBadly(
  scope: Scope,
  { app, version, upgrades }: Group,
  parts: Selection['parts'],
  results: Results,
): Promise<void> {
  const sound = soundRelease(app, version);
  const deployed = await DeployedApp.start(scope, app, sound, results.search);
  const backup = join(await mkdtemp(hostFile('backup-')), 'sound.tar.gz');
  await deployed.must('backup', '--to', backup);
  let isSound = true;

  async function makeSound(): Promise<void> {
    if (isSound) return;
    await deployed.must('restore', '--from', backup, '--with-code');
    await use(app, deployed);
    isSound = true;
  }

  async function tryUpgrade(upgrade: BrokenUpgrade, hasCheck: boolean): Promise<void> {
    const { name, kind } = upgrade;
    await makeSound();
    await deployed.commit(hasCheck ? withCheck(app, brokenRelease(upgrade)) : brokenRelease(upgrade));
    const { verdict, text } = await deployed.up();
    (hasCheck ? results.checked : results.broken).push({ name, app, verdict });
    const result = verdict === 'passed' ? 'MISSED' : verdict;
    results.note(`${name} (${kind})${hasCheck ? ' with the check' : ''}: ${result} ${text}`);
    isSound = verdict === 'stopped';
    // A stopped upgrade must have done no harm.
    if (isSound) await use(app, deployed);
  }

  for (const upgrade of parts.has('broken') ? upgrades : []) await tryUpgrade(upgrade, false);
  const rest = upgrades.filter(({ name }) => !namesOf(results.broken, 'stopped').includes(name));
  if (parts.has('check') && rest.length > 0) {
    await makeSound();
    // A check that failed on every copy would stop every upgrade.
    await deployed.commit(withCheck(app, harmlesslyChanged(sound)));
    const { verdict, text } = await deployed.up();
    assert.notEqual(verdict, 'stopped', `the check stopped a sound change: ${text}`);
    results.note(`${app.name} ${version} with the check: ${verdict} ${text}`);
    await use(app, deployed);
    for (const upgrade of rest) await tryUpgrade(upgrade, true);
  }
  await deployed.searchEverywhere();
}

function harmlesslyChanged({ images, files }: Release): Release {
  const changed = files['compose.yaml']?.replace('\n  web:\n', '\n  web:\n    labels: { changed: "yes" }\n') ?? '';
  return { images, files: { ...files, 'compose.yaml': changed } };
}
