import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printLines } from '../render/print.ts';
import type { UpgradeOptions } from '../upgrade/upgrade.ts';
import { installOnServer, ownPackage } from './install.ts';
import { isEmpty, planServerUpgrade } from './plan.ts';
import { surveyServer } from './survey.ts';

/** `idunn upgrade [ARCHIVE] --host`: makes this version the server's command, and runs `idunn upgrade` there. */
export async function upgradeServer(
  environment: Environment,
  destination: SshDestination,
  archive: string | undefined,
  { back, check, json }: UpgradeOptions,
): Promise<Answer<number>> {
  if (back === true) return runOnServer(environment, destination);
  const survey = await surveyServer(destination);
  if (!survey.ok) return survey;
  const plan = planServerUpgrade(destination.host, survey.value, archive === undefined ? await ownBuild() : null);
  if (!plan.ok) return plan;
  if (isEmpty(plan.value)) return runOnServer(environment, destination);
  const say = (line: string): void => (json ? undefined : printLines(environment.out, [line]));
  const request = { destination, plan: plan.value, archive, say };
  if (check !== true) {
    const installed = await installOnServer(environment, request);
    const argv = environment.argv.filter((word) => word !== archive);
    return installed.ok ? runOnServer({ ...environment, argv }, destination) : installed;
  }
  const fleet = destination.fleet === null ? [] : ['--fleet', destination.fleet.replace(/^~(?=\/|$)/, '.')];
  // The check must see the fleet as the bridge does.
  const asBridge = destination.host.sudo ? plan.value : { ...plan.value, privilege: 'login' as const };
  const trial = ['upgrade', '--check', ...fleet, ...(json ? ['--json'] : [])];
  const ran = await installOnServer(environment, { ...request, plan: asBridge, trial });
  if (!ran.ok) return ran;
  environment.out.write(ran.value.out);
  environment.err.write(ran.value.err);
  return answered(typeof ran.value.exitCode === 'number' ? ran.value.exitCode : EXIT.failed);
}

/** `null` in a clone that was never packed. */
const ownBuild = (): Promise<{ version: string; build: string } | null> =>
  readFile(join(ownPackage(), 'dist/version.json'), 'utf8').then(
    (text) => JSON.parse(text) as { version: string; build: string },
    () => null,
  );
