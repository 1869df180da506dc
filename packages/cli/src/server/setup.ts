import { type Answer, answered } from '@idunn/client';
import { ownInstallation } from '@idunn/kernel/helper';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { hasProjectFiles } from '../project/files.ts';
import { cloneHere } from '../project/name-meaning.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { isConfirmed, type SetupOptions, unconfirmed } from '../setup/setup.ts';
import { withUpload } from './install.ts';
import { type InstallPlan, isEmpty, planServerSetup } from './plan.ts';
import { remember } from './remember.ts';
import { surveyServer } from './survey.ts';

export interface ServerSetupOptions extends SetupOptions {
  readonly archive?: string;
}

/** `idunn setup --host`: installs what the server lacks, and runs `idunn setup` there. It can be repeated. */
export async function setUpServer(
  environment: Environment,
  requested: SshDestination,
  options: ServerSetupOptions,
): Promise<Answer<number>> {
  const { json = false, print = false, archive } = options;
  const say = (...lines: string[]): void => (json ? undefined : printLines(environment.out, lines));
  if (options.remove === true) return runOnServer(environment, requested);

  const survey = await surveyServer(requested);
  const planned = survey.ok ? planServerSetup(requested.host, survey.value, requested.fleet !== null) : survey;
  if (!planned.ok) return planned;
  const { host, ...plan } = planned.value;
  const destination = { ...requested, host };

  if (!isEmpty(plan)) {
    const changes = [...describeChanges(plan, archive), START_DAEMON];
    say(...planLines(environment, planned.value, archive, [START_DAEMON]));
    if (print && json) printJson(environment, { schema: 'idunn.server-plan/v1', host: host.url, changes });
    if (print) return answered(EXIT.done);
    if (!(await isConfirmed(environment, options))) return answered(unconfirmed(environment, json));
    const installed = await withUpload(environment, { destination, plan, archive, say }, (files) => files.install());
    if (!installed.ok) return installed;
  }

  // Pass `--asks-about-docker` only if this version was just installed, because others may not know the option.
  const dockerFlags =
    options.yes !== true && plan.command !== null && archive === undefined ? ['--asks-about-docker'] : [];
  const argv = isEmpty(plan) ? environment.argv : [...environment.argv, '--yes', ...dockerFlags];
  const code = await runOnServer({ ...environment, argv }, { ...destination, mayLackFleet: true });
  if (!code.ok || code.value !== EXIT.done || print) return code;

  const { idunn, lines } = await remember(environment.directory, destination);
  const here = await cloneHere(environment);
  const isProject = here !== null && (await hasProjectFiles(here.clone));
  const nextVerb =
    here?.targets[0] !== undefined ? 'status, or for a new service init' : isProject || here === null ? 'up' : 'init';
  const where = idunn === 'idunn' ? '' : ', in the repository of a service';
  const command = `${idunn} ${nextVerb} --domain NAME${where}`;
  const steps =
    here === null
      ? [`Next: ${idunn} open`, `That opens the dashboard, where you add an app. Or run ${command}.`]
      : [`For the dashboard, run ${idunn} open`, `Next: ${command}`];
  say(...lines, ...steps);
  return code;
}

export const START_DAEMON = 'create what is missing of the fleet, and start its daemon, now and at each boot';

/** The numbered list that the user confirms. `later` are the caller's own steps. */
export const planLines = (
  environment: Environment,
  plan: InstallPlan & Pick<SshDestination, 'host'>,
  archive: string | undefined,
  later: readonly string[],
): readonly string[] => [
  styleOf(environment, environment.out).bold(`To set up ${plan.host.url}:`),
  ...[...describeChanges(plan, archive), ...later].map((change, index) => ` ${index + 1}. ${change}`),
  '',
];

const describeChanges = (
  { packages, command, sudoRule }: InstallPlan,
  idunn = `Idunn ${ownInstallation().version}`,
): readonly string[] => [
  ...(packages.length === 0 ? [] : [`install ${packages.join(', ')} with apt-get`]),
  ...(command === null ? [] : [`install ${idunn} as ${command.prefix}/bin/idunn`]),
  ...(sudoRule === null
    ? []
    : [`let your commands act as root without a password, by this rule for sudo: ${sudoRule}`]),
];
