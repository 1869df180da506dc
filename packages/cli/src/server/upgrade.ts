import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { fromHome } from '../remote/host.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printLines } from '../render/print.ts';
import type { UpgradeOptions } from '../upgrade/upgrade.ts';
import { ownPackage, withUpload } from './install.ts';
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
  const fleet = destination.fleet === null ? [] : ['--fleet', fromHome(destination.fleet)];
  const checkArguments = ['upgrade', '--check', ...fleet, ...(json ? ['--json'] : [])];
  const ended = await withUpload(environment, { destination, plan: plan.value, archive, say }, async (files) => {
    // A version that fails its checks must not become the server's command.
    const checked = await files.tryCommand(checkArguments);
    if (!checked.ok) return checked;
    const { exitCode, out, err } = checked.value;
    if (check !== true && (exitCode === EXIT.done || exitCode === EXIT.going)) return files.install();
    environment.out.write(out);
    environment.err.write(err);
    return answered<number | null>(typeof exitCode === 'number' ? exitCode : EXIT.failed);
  });
  if (!ended.ok) return ended;
  // `null` means that the new version was installed. A number is the exit code of a check that ends the command.
  if (ended.value !== null) return answered(ended.value);
  return runOnServer({ ...environment, argv: environment.argv.filter((word) => word !== archive) }, destination);
}

/** This command's version and build. `null` in a clone that was never packed. */
export const ownBuild = (): Promise<{ version: string; build: string } | null> =>
  readFile(join(ownPackage(), 'dist/version.json'), 'utf8').then(
    (text) => JSON.parse(text) as { version: string; build: string },
    () => null,
  );
