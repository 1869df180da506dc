// Takes an app through a crash, its real versions, one step back and a restore.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';
import { type App, use } from './app.ts';
import { fails } from './broken-upgrade.ts';
import { DeployedApp, type Deployment } from './deployed.ts';
import { soundRelease } from './release.ts';
import type { Results } from './results.ts';

/** Idunn's verdict does not decide what is sound: an upgrade counts once the app has worked after it. */
export async function upgradeSoundly(scope: Scope, app: App, results: Results): Promise<void> {
  const [first = '', ...later] = app.versions;
  const deployed = await DeployedApp.start(scope, app, soundRelease(app, first), results.search);
  results.note(`${app.name} ${first}: has its data, and its user has logged in`);
  await deployed.crash();
  await use(app, deployed);
  results.note(`${app.name} ${first}: works after a crash of all its containers`);
  for (const [index, version] of later.entries()) {
    const name = `${app.name} ${app.versions[index]} → ${version}`;
    await deployed.commit(soundRelease(app, version));
    const deployment = await deployed.up();
    results.note(`${name}: ${deployment.verdict === 'stopped' ? 'STOPPED' : deployment.verdict} ${deployment.text}`);
    if (deployment.verdict === 'stopped')
      results.questions.push(...(await insist(deployed, deployment)).map((consent) => `${name}: ${consent}`));
    await use(app, deployed);
    results.sound.push({ name, app, verdict: deployment.verdict });
  }
  results.note(
    `${app.name}: went back to ${app.versions.at(-2)} by ${await goBack(app, deployed, results)}, and works`,
  );
  await backUpAndRestore(deployed);
  await use(app, deployed);
  results.note(`${app.name}: works after the restore of a backup`);
  await deployed.searchEverywhere();
}

/** A file that each volume gets after the backup shows that the restore has really replaced the data. */
async function backUpAndRestore(deployed: DeployedApp): Promise<void> {
  const { file } = JSON.parse(await deployed.must('backup', '--json')) as { file: string };
  const markers = (await deployed.volumes()).map((volume) => join(volume, 'after-the-backup'));
  assert.notEqual(markers.length, 0);
  for (const marker of markers) await writeFile(marker, '');
  await deployed.must('restore', '--from', file);
  assert.deepEqual(markers.filter(existsSync), []);
}

/** Deploys a version that was stopped. Returns the consents that this took. */
async function insist(deployed: DeployedApp, stopped: Deployment): Promise<readonly string[]> {
  const consents: string[] = [];
  let last = stopped;
  do {
    consents.push(...last.asked);
    last = await deployed.up('--deploy-anyway', ...consents.flatMap((consent) => ['--accept', consent]));
  } while (last.asked.some((consent) => !consents.includes(consent)));
  assert.notEqual(last.verdict, 'stopped', last.text);
  return consents;
}

/** If the rollback is refused, or leaves an app that fails on the migrated data, the guide says to restore. */
async function goBack(app: App, deployed: DeployedApp, results: Results): Promise<string> {
  const { code, output } = await deployed.idunn('rollback');
  if (code === 0 && !(await fails(use(app, deployed)))) {
    results.rollbacks.push(app.name);
    return 'a rollback';
  }
  if (code === 0) results.brokenByRollback.push(app.name);
  results.note(`${app.name}: the rollback ${code === 0 ? 'LEFT IT BROKEN' : `was refused: ${output}`}`);
  await deployed.must('restore', '--from', deployed.snapshot ?? assert.fail('up took no snapshot'), '--with-code');
  await use(app, deployed);
  return 'a restore of the upgrade’s snapshot';
}
