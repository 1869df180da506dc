// Installs Idunn on a server other than the one that the repository remembers.
import { type Answer, answered, declined, type RefusalAnswer } from '@idunn/client';
import { decline } from '@idunn/install/system';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { jsonOf } from '../remote/greeting.ts';
import type { SshHost } from '../remote/host.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printLines } from '../render/print.ts';
import { isConfirmed } from '../setup/setup.ts';
import { withUpload } from './install.ts';
import { type InstallPlan, isEmpty, planServerSetup, planServerUpgrade } from './plan.ts';
import { planLines, START_DAEMON } from './setup.ts';
import { type SurveyedServer, surveyServer } from './survey.ts';
import { ownBuild } from './upgrade.ts';

export interface FurtherServerOptions {
  /** Also creates a fleet there and starts its daemon, as `idunn setup` does. */
  readonly daemon: boolean;
  /** With `daemon`: also installs what Compose projects need. */
  readonly docker?: boolean | undefined;
  /** Replaces an installed Idunn of another build. */
  readonly update?: boolean;
  /** The caller's own steps, for the list that the user confirms. */
  readonly later?: readonly string[];
  /** The server's survey, if the caller has already made one. */
  readonly surveyed?: SurveyedServer;
  readonly yes?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly archive?: string | undefined;
}

export interface FurtherServer {
  /** For `SshTunnel`, `runOnServer` and `runOverSsh`. */
  readonly destination: SshDestination;
  /** The server as it was before the installation. */
  readonly survey: SurveyedServer;
}

export const destinationAt = (environment: Environment, host: SshHost): SshDestination => ({
  host,
  configuration: environment.variable('IDUNN_SSH_CONFIG') || null,
  fleet: null,
});

export const notConfirmed = (): Answer<never> =>
  declined('words-invalid', 'the plan was not confirmed, so nothing changed', 'Answer y on a terminal, or add --yes.');

/** Installs what the server lacks, after one confirmation. It prints nothing with `json`, and is safe to repeat. */
export async function installOnServer(
  environment: Environment,
  givenHost: SshHost,
  {
    daemon,
    docker = false,
    update = false,
    later = [],
    surveyed,
    yes = false,
    json = false,
    archive,
  }: FurtherServerOptions,
): Promise<Answer<FurtherServer>> {
  const say = (...lines: string[]): void => (json ? undefined : printLines(environment.out, lines));
  const survey = surveyed ? answered(surveyed) : await surveyServer(destinationAt(environment, givenHost));
  if (!survey.ok) return survey;
  const setupPlan = planServerSetup(givenHost, survey.value, false);
  const planned = setupPlan.ok && update ? await withUpdate(setupPlan.value, survey.value, archive) : setupPlan;
  if (!planned.ok) return planned;

  const { host, ...plan } = planned.value;
  const destination = destinationAt(environment, host);
  if (!isEmpty(plan) || later.length > 0) {
    say(...planLines(environment, planned.value, archive, daemon ? [START_DAEMON, ...later] : later));
    if (!(await isConfirmed(environment, { yes, json }))) return notConfirmed();
  }
  if (!isEmpty(plan)) {
    const installed = await withUpload(environment, { destination, plan, archive, say }, (files) => files.install());
    if (!installed.ok) return installed;
  }

  if (daemon) say(`Setting up the daemon${docker ? ' and Docker' : ''} on ${host.name}…`);
  const setup = ['setup', '--yes', ...(docker ? ['--docker'] : [])];
  const started = daemon ? await runForJson(environment, destination, setup) : answered(null);
  return started.ok ? answered({ destination, survey: survey.value }) : started;
}

/**
 * Adds the replacement of the server's `idunn` command to the plan, if that command is another build than this one. A
 * fleet on the server keeps running from its own copy.
 */
async function withUpdate<Plan extends InstallPlan & Pick<SshDestination, 'host'>>(
  plan: Plan,
  survey: SurveyedServer,
  archive: string | undefined,
): Promise<Answer<Plan>> {
  const localBuild = archive === undefined ? await ownBuild() : null;
  // A clone that was never packed has nothing to upload.
  if (plan.command !== null || (localBuild === null && archive === undefined)) return answered(plan);
  const upgrade = planServerUpgrade(plan.host, survey, localBuild);
  return upgrade.ok ? answered({ ...plan, command: upgrade.value.command }) : upgrade;
}

/** Runs a command with `--json` on a server that may have no fleet, and returns its document or its refusal. */
export async function runForJson<T>(
  environment: Environment,
  server: SshDestination,
  words: readonly string[],
): Promise<Answer<T>> {
  let output = '';
  const out = { ...environment.out, write: (text: string): void => void (output += text) };
  const code = await runOnServer(
    { ...environment, argv: [...words, '--json'], out },
    { ...server, mayLackFleet: true },
  );
  if (!code.ok) return code;
  const document = (jsonOf(output) ?? {}) as T & { readonly refusal?: RefusalAnswer };
  if (code.value === EXIT.done) return answered(document);
  if (document.refusal !== undefined) return { ok: false, refusal: document.refusal };
  return decline('server-install-failed', `idunn ${words[0]} on ${server.host.url} failed`);
}
